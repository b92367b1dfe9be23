package dev.muster.sharding.ledger;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.sharding.ledger.LedgerEntry.Mode;
import dev.muster.sharding.ledger.LedgerEntry.Work;
import dev.muster.sharding.testkit.simulation.RoutedNode;
import dev.muster.sharding.testkit.simulation.SimulatedApplication;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.util.List;

/** One of the two releases of the application. Accounts store their effects, and sessions keep them in memory. */
@SuppressWarnings("SameNameButDifferent") // The releases must have the same wire names.
record LedgerRelease(Workload workload, boolean isNew, EntitySettings accounts, EntitySettings sessions)
        implements SimulatedApplication {
    static final String ACCOUNT = "Account";
    static final String SESSION = "Session";

    private static final Config DEFAULTS = ConfigFactory.defaultReference().withOnlyPath("muster");

    static LedgerRelease of(RoutedNode node) {
        return (LedgerRelease) node.process().application();
    }

    static boolean isNewOn(RoutedNode node) {
        return of(node).isNew();
    }

    static RolloutGuard guardOf(RoutedNode node) {
        return node.process()
                .typeContextOf(isNewOn(node) ? NewAccount.class : Account.class)
                .rollout();
    }

    @Override
    public Config config() {
        return DEFAULTS;
    }

    @Override
    public List<EntityType<?>> entityTypes(SimulatedNode node) {
        return List.of(
                isNew
                        ? new EntityType<>(NewAccount.class, () -> new NewAccount(workload, node), accounts)
                        : new EntityType<>(Account.class, () -> new Account(workload, node), accounts),
                new EntityType<>(Session.class, () -> new Session(workload, node), sessions));
    }

    public static final class Account extends EventSourcedEntity<Account, Integer, Account.Event> {
        public record Run(int id) implements Request<Account, Void> {}

        public record Padding(String text) implements Request<Account, Void> {}

        public record Call(int id) implements Request<Account, Void> {}

        public enum Style {
            USUAL
        }

        public sealed interface Event {}

        public record Booked(int run, Style style) implements Event {}

        private final Handlers handlers;

        Account(Workload workload, SimulatedNode node) {
            super(HandlerRun.INITIAL_STATE);
            handlers = new Handlers(
                    workload,
                    node,
                    this::entity,
                    (stage, id) -> pipe(stage, result -> new Run(id), failure -> new Run(id)),
                    this::replyLater);
            on(Run.class, run -> handle(run.id()));
            on(Padding.class, padding -> done());
            onCall(Call.class, (call, key) -> handlers.callService(call.id(), key));
            onReply(Call.class, (call, reply) -> handle(call.id()));
        }

        private Effect<Void> handle(int id) {
            return handlers.handle(id, state(), this::done, this::store);
        }

        private Effect<Void> store(Handlers.Write write) {
            HandlerRun run = write.run();
            if (run.entry.work == Work.ERASE) {
                return forget().thenRun(last -> handlers.onErased(run)).thenDone();
            }
            Persisted<Integer> persisted = persist(new Booked(run.position, Style.USUAL));
            LedgerEntry outgoing = write.outgoing();
            if (outgoing != null && outgoing.mode == Mode.CALL) {
                persisted.thenCall(new Call(outgoing.id));
            } else if (outgoing != null) {
                EntityRef<Account> receiver = entity(Account.class, outgoing.recipient.id());
                persisted.thenSend(receiver, new Run(outgoing.id));
                write.padding().forEach(text -> persisted.thenSend(receiver, new Padding(text)));
            }
            return persisted.thenDone();
        }

        @Override
        protected void onActivate() {
            handlers.onActivate(new EntityName(ACCOUNT, id()));
        }

        @Override
        protected void onPassivate() {
            handlers.onPassivate();
        }

        @Override
        protected Integer apply(Integer lastRun, Event event) {
            return event instanceof Booked booked ? booked.run() : lastRun;
        }
    }

    @Wire(ACCOUNT)
    public static final class NewAccount extends EventSourcedEntity<NewAccount, Integer, NewAccount.Event> {
        public record Run(int id) implements Request<NewAccount, Void> {}

        public record Padding(String text) implements Request<NewAccount, Void> {}

        public record Call(int id) implements Request<NewAccount, Void> {}

        public record RunNew(int id) implements Request<NewAccount, Void> {}

        public enum Style {
            USUAL,
            NOVEL
        }

        public sealed interface Event {}

        public record Booked(int run, Style style) implements Event {}

        public record BookedNew(int run) implements Event {}

        private final Handlers handlers;

        NewAccount(Workload workload, SimulatedNode node) {
            super(HandlerRun.INITIAL_STATE);
            handlers = new Handlers(
                    workload,
                    node,
                    this::entity,
                    (stage, id) -> pipe(stage, result -> new Run(id), failure -> new Run(id)),
                    this::replyLater);
            on(Run.class, run -> handle(run.id()));
            on(RunNew.class, run -> handle(run.id()));
            on(Padding.class, padding -> done());
            onCall(Call.class, (call, key) -> handlers.callService(call.id(), key));
            onReply(Call.class, (call, reply) -> handle(call.id()));
        }

        private Effect<Void> handle(int id) {
            return handlers.handle(id, state(), this::done, this::store);
        }

        private Effect<Void> store(Handlers.Write write) {
            HandlerRun run = write.run();
            if (run.entry.work == Work.ERASE) {
                return forget().thenRun(last -> handlers.onErased(run)).thenDone();
            }
            Style style = run.entry.work == Work.NEW_CONSTANT ? Style.NOVEL : Style.USUAL;
            Persisted<Integer> persisted =
                    persist(run.hasNewEvent ? new BookedNew(run.position) : new Booked(run.position, style));
            LedgerEntry outgoing = write.outgoing();
            if (outgoing != null && outgoing.mode == Mode.CALL) {
                persisted.thenCall(new Call(outgoing.id));
            } else if (outgoing != null) {
                EntityRef<NewAccount> receiver = entity(NewAccount.class, outgoing.recipient.id());
                persisted.thenSend(receiver, new Run(outgoing.id));
                write.padding().forEach(text -> persisted.thenSend(receiver, new Padding(text)));
            }
            return persisted.thenDone();
        }

        @Override
        protected void onActivate() {
            handlers.onActivate(new EntityName(ACCOUNT, id()));
        }

        @Override
        protected void onPassivate() {
            handlers.onPassivate();
        }

        @Override
        protected Integer apply(Integer lastRun, Event event) {
            return event instanceof Booked booked ? booked.run() : lastRun;
        }
    }

    public static final class Session extends Entity<Session> {
        public record Run(int id) implements Request<Session, Void> {}

        private final Handlers handlers;

        Session(Workload workload, SimulatedNode node) {
            handlers = new Handlers(
                    workload,
                    node,
                    this::entity,
                    (stage, id) -> pipe(stage, result -> new Run(id), failure -> new Run(id)),
                    this::replyLater);
            on(Run.class, run -> handlers.handle(run.id(), HandlerRun.INITIAL_STATE, this::done, write -> done()));
        }

        @Override
        protected void onActivate() {
            handlers.onActivate(new EntityName(SESSION, id()));
        }

        @Override
        protected void onPassivate() {
            handlers.onPassivate();
        }
    }
}
