package dev.muster.sharding;

import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.LateReplies;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.behavior.PutOff;
import dev.muster.sharding.behavior.References;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.RoundTrip;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.delivery.Delivery;
import dev.muster.sharding.delivery.ReplyTo;
import dev.muster.sharding.delivery.RequestKey;
import dev.muster.sharding.delivery.Verdict;
import dev.muster.sharding.ledger.LedgerPart;
import dev.muster.sharding.ledger.Retention;
import dev.muster.sharding.observation.TraceContext;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Hosts one entity for an {@link EntityKit}, as a node does for a cluster. Not thread safe. */
final class KitHost<E extends Entity<E>> {
    private final Supplier<E> factory;
    private final String id;
    private final EntitySettings settings;
    private final Class<?> type;
    private final TypeProtocol protocol;
    private final KitStore store;
    private final LedgerKeeper keeper;
    private final KitRelay relay;
    private final List<Sent> sent = new ArrayList<>();
    private final KitTime time = new KitTime();
    private final KitIdleness idleness;
    /** What waits to be handled: requests brought home by pipes, and those that the entity sent itself. */
    private final Queue<Runnable> inbox = new ConcurrentLinkedQueue<>();

    private EntityBehavior behavior;
    private boolean isInMemory;
    /** What the present instance is to answer later. */
    private PutOff putOff;
    /** How often the entity was erased: what a pipe of an earlier life brings home is dropped. */
    private int lives;

    KitHost(Supplier<E> factory, String id, EntitySettings settings) {
        this.factory = factory;
        this.id = id;
        this.settings = settings;
        E first = factory.get();
        this.type = first.getClass();
        this.protocol = new TypeProtocol(
                first.getClass(), first.behavior().handled(), first.behavior().upcasts());
        this.store = new KitStore(protocol);
        this.keeper = new LedgerKeeper(protocol, Retention.DEFAULT, 1);
        this.relay = new KitRelay(protocol, time, new Relayed(), sent::add);
        this.behavior = first.behavior();
        this.idleness = new KitIdleness(time, settings, () -> behavior.hasPipes(), this::leaveAsIdle);
        this.putOff = start();
    }

    /** Handles a request of the test that is to run once. */
    <R> Outcome<R> askOnce(String key, Request<E, R> request) {
        protocol.requireStored();
        return ask(request, new RequestKey(key, time.now().toEpochMilli()));
    }

    /** Handles a request of the test. */
    <R> Outcome<R> ask(Request<E, R> request) {
        return ask(request, null);
    }

    private <R> Outcome<R> ask(Request<E, R> request, @Nullable RequestKey key) {
        advance(Duration.ZERO);
        requireTime();
        Outcome<R> outcome = new Outcome<>();
        outcome.writes(handle(delivery(RoundTrip.request(protocol, request), key, outcome::answer)));
        drain();
        if (!outcome.isAnswered()) {
            time.after(outcome, settings.askTimeout(), () -> outcome.answer(null, lateAnswerTo(request)));
        }
        return outcome;
    }

    private AskTimeout lateAnswerTo(Request<E, ?> request) {
        return AskTimeout.inKit(
                protocol.name() + " [" + id + "]",
                WireNames.readable(request.getClass()),
                settings.askTimeout(),
                "it was to answer later");
    }

    private Delivery delivery(
            Object request, @Nullable RequestKey key, BiConsumer<@Nullable Object, @Nullable EntityException> answer) {
        KitAsker asker = new KitAsker(protocol, request.getClass(), answer, again -> inbox.add(() -> handle(again)));
        return new Delivery(protocol.name(), id, request, asker, key);
    }

    /** Has a request handled and answers it, now or later; returns the events that are written. */
    private List<Object> handle(Delivery delivery) {
        if (!isInMemory) {
            startAgain();
        }
        idleness.used();
        Object request = delivery.request();
        if (keeper.settles(delivery, request, time.now().toEpochMilli())) {
            return List.of();
        }
        Run run;
        try {
            run = carryOut(keeper.isInHand() ? behavior.receiveOnce(request) : behavior.receive(request));
        } finally {
            keeper.putDown();
        }
        if (run.later != null) {
            putOff.add(run.later, delivery, request.getClass());
        } else if (run.rejection != null) {
            delivery.replyTo().fail(Verdict.REJECTED, run.rejection);
        } else {
            delivery.replyTo().reply(request.getClass(), run.reply);
        }
        return run.written;
    }

    private void bringHome(Supplier<Object> request, int life) {
        if (life == lives && isInMemory) {
            carryOut(behavior.receivePiped(request));
        }
    }

    private void requireTime() {
        String refusal = behavior.refusal();
        if (refusal != null) {
            throw new Overloaded(refusal);
        }
    }

    /** Lets the entity leave memory, and come back at another time. */
    void restartAt(Instant now) {
        leaveMemory();
        time.startAt(now);
        recover();
    }

    /** Starts with what an earlier release has stored. */
    void restartFromEvents(List<Object> events) {
        store.beginWithEvents(events);
        keeper.clear();
        recover();
    }

    /** The same with a state. */
    void restartFromState(Object state) {
        store.beginWithState(state);
        keeper.clear();
        recover();
    }

    Instant now() {
        return time.now();
    }

    Object state() {
        return behavior.state();
    }

    List<Object> events() {
        return store.events();
    }

    List<Sent> sent() {
        drain();
        return List.copyOf(sent);
    }

    void advance(Duration duration) {
        drain();
        time.advance(duration);
    }

    private void leaveMemory() {
        if (isInMemory) {
            carryOut(behavior.passivate());
            if (protocol.isEventSourced()) {
                protocol.state(protocol.state(behavior.state()));
            }
            isInMemory = false;
        }
    }

    /** Who still waits for an answer asks again, which brings it back. */
    private void leaveAsIdle() {
        leaveMemory();
        putOff.end();
        drain();
    }

    private void fire(Object request) {
        idleness.used();
        carryOut(behavior.receive(request));
        drain();
    }

    private void drain() {
        for (Runnable next = inbox.poll(); next != null; next = inbox.poll()) {
            next.run();
        }
    }

    /** What it finds around it. */
    private final class Cluster implements KitRef.Kit, References {
        @Override
        public <T extends Entity<T>> EntityRef<T> to(Class<T> other, String otherId, EntityBehavior sender) {
            return new KitRef<>(other, Sharding.checked(otherId), settings.askTimeout(), sender, this);
        }

        @Override
        public Instant now() {
            return time.now();
        }

        @Override
        public Object worker() {
            return Thread.currentThread();
        }

        @Override
        public Sent prepare(Class<?> to, String toId, Object request, Sent.Kind kind) {
            Object received =
                    isItself(to, toId) ? RoundTrip.request(protocol, request) : RoundTrip.request(to, request);
            return new Sent(to, toId, received, kind);
        }

        @Override
        public void send(Sent prepared, Duration timeout) {
            if (isItself(prepared.type(), prepared.id())) {
                inbox.add(() -> handle(prepared));
            } else {
                sent.add(prepared);
            }
            if (prepared.kind() == Sent.Kind.ASK) {
                time.after(prepared, timeout, () -> expire(prepared, timeout));
            }
        }

        @Override
        public Encoded encoded(Class<?> to, String toId, Object request) {
            TypeProtocol.requireRemembers(to);
            return relay.encoded(to, toId, request, isItself(to, toId));
        }
    }

    private boolean isItself(Class<?> to, String toId) {
        return to == type && toId.equals(id);
    }

    /** What it does with messages that are stored, and with reminders. */
    private final class Relayed implements KitRelay.Host {
        @Override
        public LedgerKeeper keeper() {
            return keeper;
        }

        @Override
        public @Nullable Consumer<Sent> itself(Class<?> to, String toId) {
            return isItself(to, toId) ? KitHost.this::handle : null;
        }

        @Override
        public void later(Runnable action) {
            inbox.add(action);
        }

        @Override
        public void act(Function<EntityBehavior, List<Output>> input) {
            if (!isInMemory) {
                startAgain();
            }
            idleness.used();
            try {
                carryOut(input.apply(behavior));
            } finally {
                keeper.putDown();
            }
            drain();
        }
    }

    /** Handles what the entity sent itself. */
    private void handle(Sent send) {
        try {
            requireTime();
            handle(
                    send.kind() == Sent.Kind.ASK
                            ? delivery(send.request(), null, send::answer)
                            : new Delivery(protocol.name(), id, send.request(), ReplyTo.NOBODY));
        } catch (EntityException failed) {
            send.answer(null, failed);
            if (send.kind() == Sent.Kind.TELL) {
                throw failed;
            }
        }
    }

    private void expire(Sent send, Duration timeout) {
        send.expire(timeout);
        drain();
    }

    private void recover() {
        inbox.clear();
        startAgain();
    }

    private void startAgain() {
        isInMemory = false;
        time.clear();
        putOff.end();
        LedgerPart stored = keeper.all();
        keeper.clear();
        keeper.add(stored);
        behavior = factory.get().behavior();
        putOff = start();
    }

    private PutOff start() {
        behavior.open(id, new Cluster());
        store.restore(behavior);
        idleness.used();
        Run run = new Run();
        behavior.activate().forEach(output -> output.handledBy(run));
        if (run.failure != null) {
            throw failed(run.failure);
        }
        isInMemory = true;
        relay.goOn();
        return new PutOff(behavior);
    }

    private Run carryOut(List<Output> outputs) {
        Run run = new Run();
        outputs.forEach(output -> output.handledBy(run));
        if (run.failure != null) {
            recover();
            throw failed(run.failure);
        }
        if (run.isForgotten) {
            startAgain();
        } else if (run.hasWritten) {
            relay.goOn();
        }
        return run;
    }

    private EntityException failed(Throwable cause) {
        return cause instanceof UnserializableMessage unserializable
                ? unserializable
                : new EntityFailed(protocol.name() + " [" + id + "] failed: " + cause, cause);
    }

    /** Carries out the outputs of one input. */
    private final class Run implements Output.Handler {
        private final List<Object> written = new ArrayList<>();
        private @Nullable Object reply;
        private @Nullable String rejection;
        private @Nullable LateReplies later;
        private @Nullable Throwable failure;
        private boolean isForgotten;
        private boolean hasWritten;

        @Override
        public void reply(Output.Reply output) {
            reply = output.value();
        }

        @Override
        public void reject(Output.Reject output) {
            rejection = output.reason();
        }

        @Override
        public void later(Output.Later output) {
            later = output.replies();
        }

        @Override
        public void fail(Output.Fail output) {
            failure = output.cause();
        }

        @Override
        public void persist(Output.Persist output) {
            write(() -> written.addAll(store.add(output.events())));
        }

        @Override
        public void save(Output.Save output) {
            write(() -> store.save(output.state()));
        }

        @Override
        public void remember(Output.Remember output) {
            write(() -> {});
        }

        private void write(Runnable store) {
            try {
                keeper.begin(behavior, time.now(), true, TraceContext.NONE);
                store.run();
            } catch (UnserializableMessage unserializable) {
                failure = unserializable;
                return;
            } catch (LedgerKeeper.AnswerFailed failed) {
                failure = failed.failure();
                return;
            }
            keeper.written();
            behavior.written().forEach(next -> next.handledBy(this));
            hasWritten = true;
        }

        @Override
        public void forget(Output.Forget output) {
            store.clear();
            keeper.clear();
            isForgotten = true;
            behavior.written().forEach(next -> next.handledBy(this));
            lives++;
        }

        @Override
        public void schedule(Output.Schedule output) {
            time.after(output.key(), output.delay(), () -> fire(output.request()));
        }

        @Override
        public void repeat(Output.Repeat output) {
            time.every(output.key(), output.period(), () -> fire(output.request()));
        }

        @Override
        public void cancel(Output.Cancel output) {
            time.cancel(output.key());
            idleness.used();
        }

        @Override
        public void send(Output.Send output) {
            output.message().run();
        }

        @Override
        public void pipe(Output.Pipe output) {
            int life = lives;
            output.source().accept(request -> inbox.add(() -> bringHome(request, life)));
        }
    }
}
