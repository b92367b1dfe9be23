package dev.muster.sharding.testkit;

import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import dev.muster.sharding.Sent;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.behavior.PipeSink;
import dev.muster.sharding.behavior.PutOff;
import dev.muster.sharding.behavior.References;
import dev.muster.sharding.behavior.StuckWorkflows;
import dev.muster.sharding.codec.RoundTrip;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.delivery.LedgerPart;
import dev.muster.sharding.delivery.Retention;
import dev.muster.sharding.delivery.RetryState;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.request.RequestKey;
import dev.muster.sharding.request.Verdict;
import dev.muster.sharding.storage.TypeStorage;
import dev.muster.sharding.threads.EntityThreads;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Hosts one entity for an {@link EntityKit}, as a node does for a cluster. Not thread safe. */
public final class KitHost<E extends Entity<E>> implements References {
    private final Supplier<E> factory;
    private final Function<E, EntityBehavior> behaviorOf;
    private final Consumer<KitMessage> onSent;
    private final String id;
    private final EntitySettings settings;
    private final Class<?> type;
    private final TypeProtocol protocol;
    private final KitStore store;
    private final LedgerKeeper keeper;
    private final KitRelay relay;
    private final KitTime time = new KitTime();
    private final KitIdleness idleness;
    /** What waits to be handled: requests brought home by pipes, and those that the entity sent itself. */
    private final Queue<Runnable> inbox = new ConcurrentLinkedQueue<>();

    /** Belongs to the node, so it survives passivation but not a restart. */
    private StuckWorkflows stuck = new StuckWorkflows();

    private EntityBehavior behavior;
    private boolean isInMemory;
    /** What the present instance is to answer later. */
    private PutOff putOff;
    /** How often the entity was erased: what a pipe of an earlier life delivers is dropped. */
    private int lives;
    /** The test's thread while it runs a blocking call. */
    private volatile @Nullable Thread blockingCaller;

    /**
     * Creates and activates the entity.
     *
     * @param behaviorOf returns the behavior of an instance, which only the API package can reach
     * @param onSent receives each request that the entity sends to another one, starting during this call
     */
    public KitHost(
            Supplier<E> factory,
            Function<E, EntityBehavior> behaviorOf,
            String id,
            EntitySettings settings,
            Consumer<KitMessage> onSent) {
        this.factory = factory;
        this.behaviorOf = behaviorOf;
        this.onSent = onSent;
        this.id = id;
        this.settings = settings;
        E first = factory.get();
        this.type = first.getClass();
        this.behavior = behaviorOf.apply(first);
        this.protocol = new TypeProtocol(first.getClass(), behavior.handled(), behavior.upcasts());
        this.store = new KitStore(protocol);
        this.keeper = new LedgerKeeper(protocol, Retention.DEFAULT, 1);
        this.relay = new KitRelay(protocol, time, keeper, this);
        this.idleness = new KitIdleness(time, settings, () -> behavior.hasPipes(), this::leaveAsIdle);
        this.putOff = start();
    }

    /** Like {@link #ask}, for a request with an idempotency key. */
    public List<Object> askOnce(
            String key, Request<E, ?> request, BiConsumer<@Nullable Object, @Nullable EntityException> onAnswer) {
        protocol.requireStored();
        return askWithKey(request, new RequestKey(key, time.now().toEpochMilli()), new KitCaller(onAnswer));
    }

    /**
     * Handles a request from the test and returns the events that it wrote.
     *
     * @param onAnswer receives the reply or the failure, now or later; only its first call counts
     */
    public List<Object> ask(Request<E, ?> request, BiConsumer<@Nullable Object, @Nullable EntityException> onAnswer) {
        return askWithKey(request, null, new KitCaller(onAnswer));
    }

    private List<Object> askWithKey(Request<E, ?> request, @Nullable RequestKey key, KitCaller caller) {
        advance(Duration.ZERO);
        requireTime();
        List<Object> written = handle(delivery(RoundTrip.request(protocol, request), key, caller::answer), true);
        drain();
        if (!caller.isAnswered()) {
            time.after(caller, settings.askTimeout(), () -> caller.answer(null, lateAnswerTo(request)));
        }
        return written;
    }

    static AskTimeout askTimeout(String entity, String request, Duration timeout, String progress) {
        return new AskTimeout(new AskTimeout.Circumstances(entity, request, timeout, "of the kit", null, progress));
    }

    private AskTimeout lateAnswerTo(Request<E, ?> request) {
        return askTimeout(
                protocol.name() + " [" + id + "]",
                WireNames.readable(request.getClass()),
                settings.askTimeout(),
                "it was to answer later");
    }

    private Delivery delivery(
            Object request, @Nullable RequestKey key, BiConsumer<@Nullable Object, @Nullable EntityException> answer) {
        KitAsker asker =
                new KitAsker(protocol, request.getClass(), answer, again -> inbox.add(() -> handle(again, false)));
        return new Delivery(protocol.name(), id, request, asker, key);
    }

    /** Has a request handled and answers it, now or later; returns the events that are written. */
    private List<Object> handle(Delivery delivery, boolean isFromCaller) {
        bringBack();
        Object request = delivery.request();
        if (keeper.settles(delivery, request, time.now().toEpochMilli())) {
            return List.of();
        }
        KitRun run;
        try {
            run = carryOut(keeper.isInHand() ? behavior.receiveOnce(request) : behavior.receive(request), isFromCaller);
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

    /** Returns the sink of a pipe that starts now. */
    PipeSink openPipe() {
        int life = lives;
        return new PipeSink() {
            @Override
            public void accept(Supplier<Object> request) {
                later(() -> {
                    if (life == lives && isInMemory) {
                        carryOut(behavior.receivePiped(request));
                    }
                });
            }

            @Override
            public Runnable runBlocking(Runnable work) {
                blockingCaller = Thread.currentThread();
                try {
                    work.run();
                } finally {
                    blockingCaller = null;
                }
                return () -> {};
            }

            @Override
            public boolean isInstanceStopped() {
                return false;
            }
        };
    }

    /** Refuses a wait on the test's own thread, which would never end. */
    void checkWait(EntityBehavior sender, Class<?> to, String toId) {
        boolean isInHandler = sender.turn().isRunBy(Thread.currentThread());
        if (isInHandler && isItself(to, toId)) {
            throw EntityThreads.selfWait(protocol.name() + " [" + id + "]");
        }
        if (isInHandler || Thread.currentThread().equals(blockingCaller)) {
            throw new IllegalStateException(
                    "await would never return in an EntityKit, because the entity runs on the"
                            + " test's thread. Use pipe(entity(...).ask(...), ...) and answer through sent(), or test with a Node");
        }
    }

    void erased() {
        lives++;
    }

    void used() {
        idleness.used();
    }

    private void requireTime() {
        String refusal = behavior.refusal();
        if (refusal != null) {
            throw new Overloaded(refusal);
        }
    }

    /** Lets the entity leave memory, and come back at another time. */
    public void restartAt(Instant now) {
        leaveMemory();
        time.startAt(now);
        stuck = new StuckWorkflows();
        recover();
    }

    /** Starts with what an earlier release has stored. */
    public void restartFromEvents(List<Object> events) {
        store.beginWithEvents(events);
        keeper.clear();
        recover();
    }

    /** The same with a state. */
    public void restartFromState(Object state) {
        store.beginWithState(state);
        keeper.clear();
        recover();
    }

    @Override
    public Instant now() {
        return time.now();
    }

    @Override
    public StuckWorkflows stuck() {
        return stuck;
    }

    public String persistenceId() {
        return TypeStorage.persistenceIdOf(protocol.name(), id);
    }

    public Object state() {
        return behavior.state();
    }

    public List<Object> events() {
        return store.events();
    }

    public void advance(Duration duration) {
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

    /** A timer is over. */
    void fire(Object request) {
        idleness.used();
        carryOut(behavior.receive(request));
        drain();
    }

    public void drain() {
        for (Runnable next = inbox.poll(); next != null; next = inbox.poll()) {
            next.run();
        }
    }

    @Override
    public <T extends Entity<T>> EntityRef<T> to(Class<T> other, String otherId, EntityBehavior sender) {
        return new KitRef<>(other, EntityName.requireValidId(otherId), settings.askTimeout(), sender, this);
    }

    @Override
    public Object worker() {
        return Thread.currentThread();
    }

    KitRelay relay() {
        return relay;
    }

    boolean isItself(Class<?> to, String toId) {
        return to == type && toId.equals(id);
    }

    /** Hands a request to the test, or to the entity itself. */
    void deliver(KitMessage request) {
        if (isItself(request.type(), request.id())) {
            later(() -> handle(request));
        } else {
            onSent.accept(request);
        }
    }

    /** Does something with the next call of the kit, or with this one. For any thread. */
    void later(Runnable action) {
        inbox.add(action);
    }

    /** Carries out what the behavior decides, in memory. */
    void act(Function<EntityBehavior, List<Output>> input) {
        bringBack();
        try {
            carryOut(input.apply(behavior));
        } finally {
            keeper.putDown();
        }
        drain();
    }

    private void bringBack() {
        if (!isInMemory) {
            startAgain();
        }
        idleness.used();
    }

    /** Handles what the entity sent itself. */
    private void handle(KitMessage send) {
        try {
            requireTime();
            handle(
                    send.kind() == Sent.Kind.ASK
                            ? delivery(send.request(), null, send::answer)
                            : new Delivery(protocol.name(), id, send.request(), ReplyTo.NOBODY),
                    false);
        } catch (EntityException failed) {
            send.answer(null, failed);
            if (send.kind() == Sent.Kind.TELL) {
                throw failed;
            }
        }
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
        RetryState retries = keeper.retryState();
        keeper.clear();
        keeper.add(stored);
        if (retries != null) { // The test is asked for its answers again, as after a crash.
            keeper.resume(new RetryState(List.of(), List.of(), retries.postponedReminders()));
        }
        behavior = behaviorOf.apply(factory.get());
        putOff = start();
    }

    private PutOff start() {
        behavior.open(id, this);
        behavior.handlers().attach(protocol, keeper::reminders);
        store.restore(behavior);
        idleness.used();
        KitRun run = new KitRun(this, behavior, store, keeper, time).carryOut(behavior.activate());
        if (run.failure != null) {
            throw failed(run.failure);
        }
        isInMemory = true;
        relay.goOn();
        return new PutOff(behavior);
    }

    private KitRun carryOut(List<Output> outputs) {
        return carryOut(outputs, false);
    }

    private KitRun carryOut(List<Output> outputs, boolean isFromCaller) {
        KitRun run = new KitRun(this, behavior, store, keeper, time);
        run.isFromCaller = isFromCaller;
        run.carryOut(outputs);
        if (run.blocked != null) { // Only the test can make room, so there is no point in waiting.
            putOff.withdraw();
            throw new NotOwner(protocol.name() + " [" + id + "] cannot do this yet: " + run.blocked);
        }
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
}
