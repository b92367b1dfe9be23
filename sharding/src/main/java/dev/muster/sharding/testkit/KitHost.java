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
import dev.muster.sharding.behavior.BehaviorOutput;
import dev.muster.sharding.behavior.DeferredReplies;
import dev.muster.sharding.behavior.DeliveryTracker;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.EntityEnvironment;
import dev.muster.sharding.behavior.PipeSink;
import dev.muster.sharding.behavior.StuckWorkflows;
import dev.muster.sharding.codec.CodecRoundTrip;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.delivery.DeliveryRecord;
import dev.muster.sharding.delivery.ReplyRetention;
import dev.muster.sharding.delivery.RetryState;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.request.IdempotencyKey;
import dev.muster.sharding.request.ReplyStatus;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.request.RequestDelivery;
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

/**
 * Hosts the entity of an {@link EntityKit}, in place of a cluster node. It runs the production {@link EntityBehavior}
 * and {@link DeliveryTracker} synchronously on the test's thread, against an in-memory {@link KitStore} and the virtual
 * time of a {@link KitScheduler}.
 *
 * <p>Inputs that would arrive asynchronously on a node, such as pipe results and the test's responses, are queued as
 * tasks and run by {@link #runPendingTasks}. Only {@link #enqueueTask} is thread safe.
 */
public final class KitHost<E extends Entity<E>> implements EntityEnvironment {
    private final Supplier<E> factory;
    private final Function<E, EntityBehavior> behaviorOf;
    private final Consumer<KitMessage> onSent;
    private final String id;
    private final EntitySettings settings;
    private final Class<?> type;
    private final TypeProtocol protocol;
    private final KitStore store;
    private final DeliveryTracker deliveryTracker;
    private final KitMessageRelay relay;
    private final KitScheduler scheduler = new KitScheduler();
    private final KitIdleTimer idleTimer;
    /**
     * Inputs that wait to be handled: pipe results, replies to outbox messages, and requests that the entity sent to
     * itself.
     */
    private final Queue<Runnable> pendingTasks = new ConcurrentLinkedQueue<>();

    /** This registry belongs to the simulated node, so it survives passivation but not a restart. */
    private StuckWorkflows stuckWorkflows = new StuckWorkflows();

    private EntityBehavior behavior;
    private boolean isActive;
    /** The requests whose replies the current instance has deferred. */
    private DeferredReplies deferredReplies;
    /** The number of times that the entity has been erased. Pipe results from an earlier generation are dropped. */
    private int generation;
    /** The test's thread while it runs a blocking call, and otherwise null. */
    private volatile @Nullable Thread blockingCallThread;

    /**
     * Creates and activates the entity.
     *
     * @param behaviorOf returns the behavior of an entity instance, which is accessible only from the API package
     * @param onSent receives each request that the entity sends to another entity, possibly before this constructor
     *     returns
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
        E firstInstance = factory.get();
        this.type = firstInstance.getClass();
        this.behavior = behaviorOf.apply(firstInstance);
        this.protocol = new TypeProtocol(firstInstance.getClass(), behavior.handledRequestTypes(), behavior.upcasts());
        this.store = new KitStore(protocol);
        this.deliveryTracker = new DeliveryTracker(protocol, ReplyRetention.DEFAULT, 1);
        this.relay = new KitMessageRelay(protocol, scheduler, deliveryTracker, this);
        this.idleTimer =
                new KitIdleTimer(scheduler, settings, () -> behavior.hasPendingPipes(), this::passivateIdleEntity);
        this.deferredReplies = activateInstance();
    }

    /** Like {@link #ask}, for a request with an idempotency key. */
    public List<Object> askOnce(
            String key, Request<E, ?> request, BiConsumer<@Nullable Object, @Nullable EntityException> onComplete) {
        protocol.requireIdempotencySupport();
        return handleTestAsk(
                request, new IdempotencyKey(key, scheduler.now().toEpochMilli()), new KitPendingAsk(onComplete));
    }

    /**
     * Handles a request from the test and returns the events that it wrote.
     *
     * @param onComplete receives the reply or the failure, now or later; it must ignore every call after the first
     */
    public List<Object> ask(Request<E, ?> request, BiConsumer<@Nullable Object, @Nullable EntityException> onComplete) {
        return handleTestAsk(request, null, new KitPendingAsk(onComplete));
    }

    private List<Object> handleTestAsk(Request<E, ?> request, @Nullable IdempotencyKey key, KitPendingAsk pendingAsk) {
        advance(Duration.ZERO);
        requireNotOverloaded();
        List<Object> written = handleRequest(
                createDelivery(CodecRoundTrip.roundTripRequest(protocol, request), key, pendingAsk::complete), true);
        runPendingTasks();
        if (!pendingAsk.isCompleted()) {
            scheduler.scheduleOnce(
                    pendingAsk,
                    settings.askTimeout(),
                    () -> pendingAsk.complete(null, createDeferredReplyTimeout(request)));
        }
        return written;
    }

    static AskTimeout createAskTimeout(String entity, String request, Duration timeout, String progress) {
        return new AskTimeout(new AskTimeout.Circumstances(entity, request, timeout, "of the kit", null, progress));
    }

    private AskTimeout createDeferredReplyTimeout(Request<E, ?> request) {
        return createAskTimeout(
                protocol.name() + " [" + id + "]",
                WireNames.displayName(request.getClass()),
                settings.askTimeout(),
                "the entity deferred its reply");
    }

    private RequestDelivery createDelivery(
            Object request,
            @Nullable IdempotencyKey key,
            BiConsumer<@Nullable Object, @Nullable EntityException> onComplete) {
        KitReplyTo replyTo = new KitReplyTo(
                protocol,
                request.getClass(),
                onComplete,
                redelivery -> pendingTasks.add(() -> handleRequest(redelivery, false)));
        return new RequestDelivery(protocol.name(), id, request, replyTo, key);
    }

    /**
     * Runs the handler of a request, unless it has a stored reply, and sends or defers the reply. Returns the events
     * that were written.
     */
    private List<Object> handleRequest(RequestDelivery delivery, boolean isFromCaller) {
        ensureActive();
        Object request = delivery.request();
        if (deliveryTracker.tryAnswerWithoutHandler(
                delivery, request, scheduler.now().toEpochMilli())) {
            return List.of();
        }
        KitOutputHandler result;
        try {
            result = applyOutputs(
                    deliveryTracker.hasCurrentInput() ? behavior.receiveIdempotent(request) : behavior.receive(request),
                    isFromCaller);
        } finally {
            deliveryTracker.clearCurrentInput();
        }
        if (result.deferredReplies != null) {
            deferredReplies.add(result.deferredReplies, delivery, request.getClass());
        } else if (result.rejection != null) {
            delivery.replyTo().fail(ReplyStatus.REJECTED, result.rejection);
        } else {
            delivery.replyTo().reply(request.getClass(), result.reply);
        }
        return result.writtenEvents;
    }

    /**
     * Returns the sink for a new pipe, which queues the pipe's result as a task. Blocking work runs directly on the
     * test's thread.
     */
    PipeSink openPipe() {
        int generationAtStart = generation;
        return new PipeSink() {
            @Override
            public void accept(Supplier<Object> request) {
                enqueueTask(() -> {
                    if (generationAtStart == generation && isActive) {
                        applyOutputs(behavior.receivePiped(request));
                    }
                });
            }

            @Override
            public Runnable runBlocking(Runnable work) {
                blockingCallThread = Thread.currentThread();
                try {
                    work.run();
                } finally {
                    blockingCallThread = null;
                }
                return () -> {};
            }

            @Override
            public boolean isInstanceStopped() {
                return false;
            }
        };
    }

    /**
     * Rejects an {@code await} from the entity's code. That code runs on the test's thread, so the reply could never
     * arrive.
     */
    void checkAwaitAllowed(EntityBehavior sender, Class<?> targetType, String targetId) {
        boolean isInHandler = sender.sideEffects().isRunBy(Thread.currentThread());
        if (isInHandler && isEntityUnderTest(targetType, targetId)) {
            throw EntityThreads.selfWaitError(protocol.name() + " [" + id + "]");
        }
        if (isInHandler || Thread.currentThread().equals(blockingCallThread)) {
            throw new IllegalStateException(
                    "await would never return in an EntityKit, because the entity runs on the"
                            + " test's thread. Use pipe(entity(...).ask(...), ...) and answer through sent(), or test with a Node");
        }
    }

    void onErased() {
        generation++;
    }

    void resetIdleTimer() {
        idleTimer.reset();
    }

    private void requireNotOverloaded() {
        String overloadReason = behavior.overloadReason();
        if (overloadReason != null) {
            throw new Overloaded(overloadReason);
        }
    }

    /** Simulates a restart of the node: passivates the entity, sets the virtual time, and recovers the entity. */
    public void restartAt(Instant now) {
        passivate();
        scheduler.resetTo(now);
        stuckWorkflows = new StuckWorkflows();
        discardTasksAndRestart();
    }

    /** Replaces the stored data with events of an earlier release, and recovers the entity from them. */
    public void restartFromEvents(List<Object> events) {
        store.replaceWithEvents(events);
        deliveryTracker.clear();
        discardTasksAndRestart();
    }

    /** Replaces the stored data with a state of an earlier release, and recovers the entity from it. */
    public void restartFromState(Object state) {
        store.replaceWithState(state);
        deliveryTracker.clear();
        discardTasksAndRestart();
    }

    @Override
    public Instant now() {
        return scheduler.now();
    }

    @Override
    public StuckWorkflows stuckWorkflows() {
        return stuckWorkflows;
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
        runPendingTasks();
        scheduler.advance(duration);
    }

    private void passivate() {
        if (isActive) {
            applyOutputs(behavior.passivate());
            if (protocol.isEventSourced()) {
                protocol.decodeState(protocol.encodeState(behavior.state()));
            }
            isActive = false;
        }
    }

    /** Passivates the entity. Requests with a deferred reply are redelivered, which reactivates it. */
    private void passivateIdleEntity() {
        passivate();
        deferredReplies.close();
        runPendingTasks();
    }

    void onTimerFired(Object request) {
        idleTimer.reset();
        applyOutputs(behavior.receive(request));
        runPendingTasks();
    }

    public void runPendingTasks() {
        for (Runnable next = pendingTasks.poll(); next != null; next = pendingTasks.poll()) {
            next.run();
        }
    }

    @Override
    public <T extends Entity<T>> EntityRef<T> entityRef(Class<T> targetType, String targetId, EntityBehavior sender) {
        return new KitEntityRef<>(targetType, EntityName.requireValidId(targetId), settings.askTimeout(), sender, this);
    }

    @Override
    public Object currentThread() {
        return Thread.currentThread();
    }

    KitMessageRelay relay() {
        return relay;
    }

    boolean isEntityUnderTest(Class<?> targetType, String targetId) {
        return targetType == type && targetId.equals(id);
    }

    /** Routes an outgoing request to the entity itself if it is the receiver, and otherwise to the test. */
    void deliver(KitMessage request) {
        if (isEntityUnderTest(request.type(), request.id())) {
            enqueueTask(() -> handleSelfMessage(request));
        } else {
            onSent.accept(request);
        }
    }

    /** Queues a task for the next call of {@link #runPendingTasks}. Thread safe. */
    void enqueueTask(Runnable action) {
        pendingTasks.add(action);
    }

    /**
     * Activates the entity if needed, passes an input to its behavior, applies the outputs, and runs the pending tasks.
     */
    void activateAndRun(Function<EntityBehavior, List<BehaviorOutput>> input) {
        ensureActive();
        try {
            applyOutputs(input.apply(behavior));
        } finally {
            deliveryTracker.clearCurrentInput();
        }
        runPendingTasks();
    }

    private void ensureActive() {
        if (!isActive) {
            restartInstance();
        }
        idleTimer.reset();
    }

    private void handleSelfMessage(KitMessage message) {
        try {
            requireNotOverloaded();
            handleRequest(
                    message.kind() == Sent.Kind.ASK
                            ? createDelivery(message.request(), null, message::complete)
                            : new RequestDelivery(protocol.name(), id, message.request(), ReplyTo.IGNORE),
                    false);
        } catch (EntityException failed) {
            message.complete(null, failed);
            if (message.kind() == Sent.Kind.TELL) {
                throw failed;
            }
        }
    }

    private void discardTasksAndRestart() {
        pendingTasks.clear();
        restartInstance();
    }

    private void restartInstance() {
        isActive = false;
        scheduler.cancelAllExceptAskTimeouts();
        deferredReplies.close();
        DeliveryRecord deliveryState = deliveryTracker.snapshot();
        RetryState retries = deliveryTracker.retryState();
        deliveryTracker.clear();
        deliveryTracker.restore(deliveryState);
        // Drop the outbox's retry state, so that unanswered messages are resent immediately, as after a crash.
        if (retries != null) {
            deliveryTracker.restoreRetryState(new RetryState(List.of(), List.of(), retries.postponedReminders()));
        }
        behavior = behaviorOf.apply(factory.get());
        deferredReplies = activateInstance();
    }

    private DeferredReplies activateInstance() {
        behavior.open(id, this);
        behavior.handlers().attachTaggedReplyHandler(protocol, deliveryTracker::reminders);
        store.replayInto(behavior);
        idleTimer.reset();
        KitOutputHandler result = new KitOutputHandler(this, behavior, store, deliveryTracker, scheduler)
                .applyOutputs(behavior.activate());
        if (result.failure != null) {
            throw toEntityException(result.failure);
        }
        isActive = true;
        relay.sendOutboxAndScheduleReminder();
        return new DeferredReplies(behavior);
    }

    private KitOutputHandler applyOutputs(List<BehaviorOutput> outputs) {
        return applyOutputs(outputs, false);
    }

    private KitOutputHandler applyOutputs(List<BehaviorOutput> outputs, boolean isFromCaller) {
        KitOutputHandler result = new KitOutputHandler(this, behavior, store, deliveryTracker, scheduler);
        result.isFromCaller = isFromCaller;
        result.applyOutputs(outputs);
        // A node would queue the request, but here only the test can drain the outbox, so fail immediately.
        if (result.blockedReason != null) {
            deferredReplies.returnUnsentReplies();
            throw new NotOwner(protocol.name() + " [" + id + "] cannot do this yet: " + result.blockedReason);
        }
        if (result.failure != null) {
            discardTasksAndRestart();
            throw toEntityException(result.failure);
        }
        if (result.isErased) {
            restartInstance();
        } else if (result.hasWritten) {
            relay.sendOutboxAndScheduleReminder();
        }
        return result;
    }

    private EntityException toEntityException(Throwable cause) {
        return cause instanceof UnserializableMessage unserializable
                ? unserializable
                : new EntityFailed(protocol.name() + " [" + id + "] failed: " + cause, cause);
    }
}
