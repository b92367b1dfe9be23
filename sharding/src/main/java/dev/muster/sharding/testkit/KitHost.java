package dev.muster.sharding.testkit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.EntityEnvironment;
import dev.muster.entities.entity.Activation;
import dev.muster.entities.entity.OutboxSender;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestFingerprint;
import dev.muster.entities.pipe.OwnedResources;
import dev.muster.entityapi.codec.StateStructure.Use;
import dev.muster.entityapi.protocol.CodecRoundTrip;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.spi.KitRuntime;
import dev.muster.entityapi.spi.SentMessage;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventWithContext;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.testkit.simulation.FaultInjector;
import dev.muster.sharding.testkit.simulation.SimulatedApplication;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import dev.muster.sharding.testkit.simulation.SimulatedShard;
import dev.muster.sharding.testkit.simulation.VirtualScheduler;
import dev.muster.workflows.runner.StuckWorkflows;
import dev.muster.workflows.runner.UndoneWorkflows;
import dev.muster.workflows.runner.WorkflowEnvironment;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the entity of an {@link EntityKit} on a {@link SimulatedCluster} of one node, without latency or faults. The
 * node runs the production code. This class drives it from the test's calls, and throws the entity's failures.
 *
 * <p>The cluster is never closed, because a kit is not. It has no threads, so it is garbage collected with the kit.
 * Not thread safe, but successive calls may come from different threads.
 */
public final class KitHost<E extends Entity<E>> implements KitRuntime<E> {
    /** The longest step in which the clock advances. The scheduler's nanosecond clock covers only 292 years. */
    static final Duration MAX_STEP = Duration.ofDays(365);

    /** Further failures within one call get the restart backoff, which ends a loop of failures and restarts. */
    private static final int MAX_IMMEDIATE_RESTARTS = 16;

    private final Class<E> type;
    private final String id;
    private final EntitySettings settings;
    private final SimulatedCluster cluster;
    private final VirtualScheduler scheduler;
    private final TypeProtocol protocol;
    private final StubbedEntities otherEntities;
    private final PublishedMessages published = new PublishedMessages();
    private final ExactWakeups wakeups;
    private final KitStoreView store;
    /** The responses and repeated asks that wait for a call that processes them. */
    private final Queue<Runnable> queuedInputs = new ConcurrentLinkedQueue<>();

    private final Set<TestAsk> deferredAsks = new LinkedHashSet<>();
    private boolean isProcessingQueue;
    /** The first failure that has not been thrown yet. */
    private @Nullable EntityException failure;

    private int failuresInCall;
    private int erasureCount;

    /**
     * Creates and activates the entity.
     *
     * @param onSent receives each request that the entity sends to another entity, possibly before this constructor
     *     returns
     */
    @SuppressWarnings("unchecked") // An instance of E has the class of E.
    public KitHost(Supplier<E> factory, String id, EntitySettings settings, Consumer<SentMessage> onSent) {
        E first = factory.get();
        this.type = (Class<E>) first.getClass();
        this.id = id;
        this.settings = settings;
        this.otherEntities = new StubbedEntities(
                message -> {
                    if (!published.tryAccept(message)) {
                        onSent.accept(message);
                    }
                },
                queuedInputs::add,
                settings.askTimeout());
        this.wakeups = new ExactWakeups();
        Queue<E> unused = new ArrayDeque<>(List.of(first));
        AtomicBoolean hasStarted = new AtomicBoolean();
        // The first instance serves to inspect the protocol and is then activated, so the factory runs once for both.
        Supplier<E> instances = () -> hasStarted.get() ? Objects.requireNonNullElseGet(unused.poll(), factory) : first;
        EntityType<E> entityType = new EntityType<>(type, instances, settings);
        this.cluster = new SimulatedCluster(
                new Application(entityType),
                0,
                new FaultInjector(0, strike -> false),
                new SimulatedCluster.Options(1, true, true));
        this.scheduler = cluster.scheduler();
        this.protocol = cluster.testNode().typeContextOf(type).protocol();
        this.store = new KitStoreView(cluster, cluster.testNode().typeContextOf(type), id);
        hasStarted.set(true);
        cluster.setAfterStep(this::afterStep);
        cluster.runOnCurrentThread(this::activate);
    }

    @Override
    public List<Object> askOnce(
            String key, Request<E, ?> request, BiConsumer<@Nullable Object, @Nullable EntityException> onComplete) {
        protocol.requireIdempotencySupport();
        IdempotencyKey sentKey = new IdempotencyKey(key, now().toEpochMilli())
                .forRequest(
                        protocol,
                        request,
                        RequestContext.current(),
                        RequestFingerprint.UNKNOWN,
                        RequestFingerprint.UNKNOWN,
                        false);
        return ask(request, sentKey, onComplete);
    }

    @Override
    public List<Object> ask(Request<E, ?> request, BiConsumer<@Nullable Object, @Nullable EntityException> onComplete) {
        return ask(request, null, onComplete);
    }

    private List<Object> ask(
            Request<E, ?> request,
            @Nullable IdempotencyKey key,
            BiConsumer<@Nullable Object, @Nullable EntityException> onComplete) {
        advance(Duration.ZERO);
        Object received = CodecRoundTrip.roundTripRequest(protocol, request);
        long sequenceNrBefore = store.highestSequenceNr();
        List<Object> written = new ArrayList<>();
        TestAsk ask = new TestAsk(this, protocol, id, received, key, settings.askTimeout(), (reply, error) -> {
            // The reply follows the request's own write directly, unless another handler sends it.
            if (findActivation().map(Activation::currentRequest).equals(Optional.of(received.getClass()))) {
                written.addAll(store.eventsAfter(sequenceNrBefore));
            }
            onComplete.accept(reply, error);
        });
        try {
            process(() -> {
                deliver(ask.delivery());
                settle();
            });
        } catch (EntityException failed) {
            ask.abandon();
            throw failed;
        }
        ask.throwIfNotHandled();
        if (!ask.isFinished()) {
            deferredAsks.add(ask);
            scheduler.runAfter(settings.askTimeout().toNanos(), () -> {
                deferredAsks.remove(ask);
                ask.failWithTimeout();
            });
        }
        return List.copyOf(written);
    }

    long nanoTime() {
        return scheduler.nanoTime();
    }

    @Override
    public void processQueuedInputs() {
        process(this::settle);
    }

    @Override
    public <T> List<T> published(String topic, Class<T> messageType) {
        processQueuedInputs();
        return published.decode(topic, messageType);
    }

    @Override
    public void advance(Duration duration) {
        Instant end = now().plus(duration);
        process(() -> {
            do {
                skipEventlessYears(end);
                Duration remaining = Duration.between(now(), end);
                scheduler.runUntil(
                        () -> failure != null && !cluster.isAnythingInFlight(),
                        TimeUnit.NANOSECONDS.convert(remaining.compareTo(MAX_STEP) < 0 ? remaining : MAX_STEP));
            } while (failure == null && now().isBefore(end));
            if (duration.isNegative()) {
                scheduler.setWallClock(end);
            }
        });
    }

    /** Moves only the wall clock while nothing but a distant reminder can happen. */
    private void skipEventlessYears(Instant end) {
        if (Duration.between(now(), end).compareTo(MAX_STEP) > 0) {
            settle();
            Instant wakeup = Instant.ofEpochMilli(nextWakeupMillis());
            boolean isIdle = findActivation()
                    .filter(active -> scheduler.nanoTime() - active.lastUsedNanos() < MAX_STEP.toNanos())
                    .isEmpty();
            if (isIdle && failure == null && wakeup.isAfter(now())) {
                scheduler.setWallClock(wakeup.isBefore(end) ? wakeup : end);
            }
        }
    }

    @Override
    public void restartAt(Instant now) {
        cluster.runOnCurrentThread(() -> {
            findBehavior().ifPresent(this::passivate);
            restartNode(() -> scheduler.setWallClock(now));
        });
    }

    /** Calls {@code onPassivate} directly, because a passivation through the mailbox would handle queued inputs. */
    private void passivate(EntityBehavior behavior) {
        for (BehaviorOutput output : behavior.passivate()) {
            if (output instanceof BehaviorOutput.Send send) {
                send.message().run();
            } else if (output instanceof BehaviorOutput.Fail fail) {
                restartNode(() -> {});
                throw toEntityException(fail.cause());
            }
        }
        if (findActivation().filter(Activation::flushDeferredReplies).isPresent()) {
            settle();
        }
        if (protocol.isEventSourced()) { // A node would only log that it cannot store a snapshot.
            protocol.decodeState(protocol.encodeState(protocol.toRestartedState(behavior.state(), Use.COPIED_STATE)));
        }
    }

    @Override
    public void restartFromEvents(List<Object> events) {
        Runnable replacement = store.prepareEvents(events);
        cluster.runOnCurrentThread(() -> restartNode(replacement));
    }

    @Override
    public void restartFromState(Object state) {
        Runnable replacement = store.prepareState(state);
        cluster.runOnCurrentThread(() -> restartNode(replacement));
    }

    private void restartNode(Runnable whileDown) {
        findActivation()
                .map(active -> active.findFeature(OwnedResources.class))
                .ifPresent(resources -> resources.closeAll(this::recordFailure));
        cluster.restartAll();
        whileDown.run();
        scheduler.runUntil(() -> !cluster.runningNodes().isEmpty() && !cluster.isAnythingInFlight(), 0);
        wakeups.clear();
        deferredAsks.forEach(TestAsk::resend);
        activate();
    }

    /**
     * Throws only if the entity cannot start. The failure of a later input is kept for a call that processes inputs.
     */
    private void activate() {
        failuresInCall = 0;
        SimulatedShard shard = node().shardOf(type);
        settle();
        shard.activate(id);
        settle();
        if (findBehavior().isEmpty()) {
            throwFailure();
        }
    }

    @Override
    public Instant now() {
        return scheduler.now();
    }

    @Override
    public String persistenceId() {
        return store.persistenceId();
    }

    @Override
    public Object state() {
        return findBehavior().map(EntityBehavior::state).orElseGet(store::state);
    }

    @Override
    public int erasureCount() {
        return erasureCount;
    }

    @Override
    public List<EventWithContext<Object>> events() {
        return store.events();
    }

    /** Runs the simulation on the caller's thread, with the queued inputs, and throws the first failure. */
    private void process(Runnable run) {
        throwFailure();
        failuresInCall = 0;
        isProcessingQueue = true;
        try {
            cluster.runOnCurrentThread(run);
        } finally {
            isProcessingQueue = false;
        }
        throwFailure();
    }

    /** Runs until no message or store operation is in flight, without advancing the clock. */
    private void settle() {
        scheduler.runUntil(() -> !cluster.isAnythingInFlight(), 0);
    }

    private void afterStep() {
        while (isProcessingQueue && failure == null && !queuedInputs.isEmpty()) {
            cluster.submit(queuedInputs.remove());
        }
        if (!cluster.isAnythingInFlight() && !cluster.runningNodes().isEmpty()) {
            wakeups.setTimer(
                    scheduler, nextWakeupMillis(), () -> node().shardOf(type).wake(id));
        }
    }

    /**
     * While a message is unanswered, an entity asks to be woken every few seconds in case its node crashes. Those
     * wake-ups do nothing here, and would make it slow to advance by weeks.
     */
    private long nextWakeupMillis() {
        return findActivation()
                .filter(active -> active.currentBehavior() != null && otherEntities.hasUnansweredOutboxMessages())
                .map(Activation::nextReminderMillis)
                .orElse(wakeups.requestedMillis());
    }

    void deliver(RequestDelivery delivery) {
        node().shardOf(type).deliver(delivery);
    }

    void enqueue(Runnable input) {
        queuedInputs.add(input);
    }

    /** Keeps a failure to throw it from the test's call, unless there is an earlier one. */
    void recordFailure(Throwable cause) {
        if (failure == null) {
            failure = toEntityException(cause);
        }
    }

    private void throwFailure() {
        EntityException thrown = failure;
        failure = null;
        if (thrown != null) {
            throw thrown;
        }
    }

    private EntityException toEntityException(Throwable cause) {
        return cause instanceof UnserializableMessage unserializable
                ? unserializable
                : new EntityFailed(protocol.name() + " [" + id + "] failed: " + cause, cause);
    }

    /** Returns a node that outlasts restarts, as the rest of a cluster does. */
    public SimulatedNode lastingNode() {
        return cluster.testNode();
    }

    private SimulatedNode node() {
        return cluster.runningNodes().get(0);
    }

    private Optional<Activation> findActivation() {
        return node().findActivation(protocol.name(), id);
    }

    private Optional<EntityBehavior> findBehavior() {
        return findActivation().map(Activation::currentBehavior);
    }

    /** The application that consists of the entity's type. */
    private final class Application implements SimulatedApplication {
        private static final String MESSAGE_LIMIT = "muster.largest-message";

        /** The test's own requests and replies are checked against the current limit instead. */
        private static final Config CONFIG = loadConfig();

        private final EntityType<E> entityType;

        Application(EntityType<E> entityType) {
            this.entityType = entityType;
        }

        /** Returns the defaults with the application's message limit, which is the only setting that applies. */
        private static Config loadConfig() {
            Config defaults = ConfigFactory.defaultReference(KitHost.class.getClassLoader());
            try {
                return defaults.withValue(MESSAGE_LIMIT, ConfigFactory.load().getValue(MESSAGE_LIMIT));
            } catch (ConfigException unresolved) { // It may need environment variables that only a deployment sets.
                return defaults;
            }
        }

        @Override
        public Config config() {
            return CONFIG;
        }

        @Override
        public List<EntityType<?>> entityTypes(SimulatedNode node) {
            return List.of(entityType);
        }

        @Override
        public EntityEnvironment environment(SimulatedNode node) {
            return new Environment(node);
        }

        @Override
        public OutboxSender outboxSender(SimulatedNode node) {
            return otherEntities.outboxSender(
                    new EntityName(entityType.name(), id), SimulatedApplication.super.outboxSender(node));
        }

        @Override
        public boolean tryHandleWakeupCommand(Object message) {
            return wakeups.tryHandle(message);
        }

        @Override
        public boolean isPassivationExact() {
            return true;
        }
    }

    /** The services of the node, except that other entities are stubs and failures reach the test. */
    private final class Environment implements WorkflowEnvironment {
        private final SimulatedNode node;
        /** The kit's count of erasures while this node was running. */
        private int knownErasureCount = erasureCount;

        Environment(SimulatedNode node) {
            this.node = node;
        }

        @Override
        public <T extends Entity<T>> EntityRef<T> entityRef(Class<T> target, String targetId, EntityBehavior sender) {
            return target.equals(type) && targetId.equals(id)
                    ? node.entityRef(target, targetId, sender)
                    : new StubbedRef<>(
                            target, EntityName.requireValidId(targetId), sender, otherEntities, cluster, null);
        }

        @Override
        public Instant now() {
            return node.now();
        }

        @Override
        public StuckWorkflows stuckWorkflows() {
            // A call from before a restart leaves its result here for the workflow's new instance.
            return (node.isRunning() || cluster.runningNodes().isEmpty() ? node : node()).stuckWorkflows();
        }

        @Override
        public UndoneWorkflows undoneWorkflows() {
            return node.undoneWorkflows();
        }

        /** Takes over the result of a pipe from another thread, or from before a restart, which keeps it alive. */
        @Override
        public boolean tryRedirectPipeResult(Object message) {
            if (node.isRunning() && cluster.isKitThread()) {
                return false;
            }
            if (node.isRunning()) {
                // Another thread must not use the mailbox. Until it had scheduled the entity, a request from the test
                // would wait behind its message, and the kit would return without a reply.
                enqueue(() ->
                        findActivation().filter(active -> node.isRunning()).ifPresent(active -> active.tell(message)));
                return true;
            }
            enqueue(() -> findActivation()
                    .filter(active -> knownErasureCount == erasureCount)
                    .ifPresent(active -> active.tell(message)));
            return true;
        }

        @Override
        public Object host() {
            return lastingNode();
        }

        @Override
        public Object currentThread() {
            return node.currentThread();
        }

        @Override
        public void onEntityFailed(Throwable cause, ReplyTo caller) {
            if (caller.isOneWay() || caller instanceof TestAsk) { // Otherwise the entity asked itself, and handles it.
                recordFailure(cause);
            }
            if (++failuresInCall <= MAX_IMMEDIATE_RESTARTS) {
                findActivation().ifPresent(Activation::resetRestartBackoff);
            }
        }

        /** Fails a write that cannot be read back, which a node would notice only when the entity recovers. */
        @Override
        public void checkEffect(BehaviorOutput effect) {
            if (effect instanceof BehaviorOutput.Persist persist) {
                persist.events().forEach(event -> protocol.decodeEvent(protocol.encodeEvent(event)));
            } else if (effect instanceof BehaviorOutput.Save save) {
                protocol.decodeState(protocol.encodeState(save.state()));
            } else if (effect instanceof BehaviorOutput.Erase) {
                knownErasureCount = ++erasureCount;
            }
        }

        @Override
        public boolean waitsForOutbox() {
            return false;
        }
    }
}
