package dev.muster.sharding.ledger;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.sharding.testkit.simulation.RoutedNode;
import dev.muster.sharding.testkit.simulation.SimulatedApplication;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.util.List;
import org.jspecify.annotations.Nullable;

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

        public sealed interface Event {}

        public record Booked(int id) implements Event {}

        private final Handlers handlers;

        Account(Workload workload, SimulatedNode node) {
            super(0);
            handlers = new Handlers(
                    workload,
                    node,
                    this::entity,
                    (stage, id) -> pipe(stage, result -> new Run(id), failure -> new Run(id)),
                    this::replyLater);
            on(Run.class, run -> handlers.handle(run.id(), sent -> book(run.id(), sent)));
            on(Padding.class, padding -> done());
        }

        private Effect<Void> book(int id, Handlers.@Nullable Outgoing sent) {
            Persisted<Integer> write = persist(new Booked(id));
            if (sent != null) {
                EntityRef<Account> receiver =
                        entity(Account.class, sent.message().recipient.id());
                write.thenSend(receiver, new Run(sent.message().id));
                sent.padding().forEach(text -> write.thenSend(receiver, new Padding(text)));
            }
            return write.thenDone();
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
        protected Integer apply(Integer count, Event event) {
            return count + 1;
        }
    }

    @Wire(ACCOUNT)
    public static final class NewAccount extends EventSourcedEntity<NewAccount, Integer, NewAccount.Event> {
        public record Run(int id) implements Request<NewAccount, Void> {}

        public record Padding(String text) implements Request<NewAccount, Void> {}

        public record RunNew(int id) implements Request<NewAccount, Void> {}

        public sealed interface Event {}

        public record Booked(int id) implements Event {}

        public record BookedNew(int id) implements Event {}

        private final Handlers handlers;

        NewAccount(Workload workload, SimulatedNode node) {
            super(0);
            handlers = new Handlers(
                    workload,
                    node,
                    this::entity,
                    (stage, id) -> pipe(stage, result -> new Run(id), failure -> new Run(id)),
                    this::replyLater);
            on(Run.class, run -> handlers.handle(run.id(), sent -> book(run.id(), sent)));
            on(Padding.class, padding -> done());
            on(
                    RunNew.class,
                    run -> handlers.handle(
                            run.id(), sent -> persist(new BookedNew(run.id())).thenDone()));
        }

        private Effect<Void> book(int id, Handlers.@Nullable Outgoing sent) {
            Persisted<Integer> write = persist(new Booked(id));
            if (sent != null) {
                EntityRef<NewAccount> receiver =
                        entity(NewAccount.class, sent.message().recipient.id());
                write.thenSend(receiver, new Run(sent.message().id));
                sent.padding().forEach(text -> write.thenSend(receiver, new Padding(text)));
            }
            return write.thenDone();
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
        protected Integer apply(Integer count, Event event) {
            return count + 1;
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
            on(Run.class, run -> handlers.handle(run.id(), sent -> done()));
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
