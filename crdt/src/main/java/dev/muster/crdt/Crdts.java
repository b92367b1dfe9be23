package dev.muster.crdt;

import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.durable.DurableKeyPrefixes;
import dev.muster.crdt.durable.DurableLog;
import dev.muster.crdt.durable.DurableLogClient;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.HandleContext;
import dev.muster.crdt.keyspace.KeySlot;
import dev.muster.crdt.presence.PresenceTopics;
import dev.muster.crdt.replication.MemberCapabilities;
import dev.muster.crdt.replication.MemberRoles;
import dev.muster.crdt.replication.ReplicationStats;
import dev.muster.crdt.replication.ReplicatorActor;
import dev.muster.membership.Membership;
import dev.muster.membership.NodeId;
import dev.muster.membership.Subscription;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.swim.MembershipView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.cluster.Cluster;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The replicated data of one node: counters, sets, registers and presence, written here at once and equal everywhere soon. What a
 * change costs follows the change, not the size of what is changed.
 * Every member holds everything. Data lives as long as some member does, unless its key is durable.
 *
 * <p>Safe for use from any thread.
 */
public final class Crdts implements Values, AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(Crdts.class);

    private static final long REPLY_GRACE_MILLIS = 1000;

    /** Where Pekko's own actors run: applications block the others. */
    private static final String INTERNAL_DISPATCHER = "pekko.actor.internal-dispatcher";

    /** How long a node that stops waits for the store; a phase of the shutdown has five seconds. */
    private static final Duration FINAL_FLUSH_TIMEOUT = Duration.ofSeconds(4);

    private final CrdtStore store;
    private final @Nullable DurableLogClient log;
    private final PresenceTopics topics;
    private final HandleContext handleContext;
    private final Values values;
    private final ReplicationStats stats;
    private final ActorRef<ReplicatorActor.Command> actor;
    private final Subscription membershipSubscription;
    private final CompletableFuture<Done> stopped = new CompletableFuture<>();
    private final AtomicBoolean isClosed = new AtomicBoolean();

    private Crdts(
            ActorSystem<?> system, Membership membership, CrdtSettings settings, @Nullable DurableLog durableLog) {
        NodeId self = membership.self().node();
        Cluster cluster = Cluster.get(system);
        if (DurableKeyPrefixes.fromRoles(cluster.getSelfRoles()).isEmpty() != (durableLog == null)) {
            throw new IllegalArgumentException(
                    "A node must have both a durable log and durable-key roles, or neither; its roles were "
                            + cluster.getSelfRoles());
        }
        this.log = durableLog == null ? null : new DurableLogClient(durableLog, ReplicatorActor.CALLBACK_EXECUTOR);
        Executor blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
        HybridClock clock = new HybridClock(settings.maxClockDrift().toMillis());
        this.store = new CrdtStore(self.uid(), clock, System::currentTimeMillis);
        this.handleContext = new HandleContext(blocking, new HandleReplication());
        this.values = new StoreBackedValues.TopLevel(store, handleContext);
        this.topics = new PresenceTopics(self, store, handleContext, settings.hideAfter(), System::nanoTime);
        this.stats = new ReplicationStats();
        var dependencies =
                new ReplicatorActor.Dependencies(topics, new MemberRoles(() -> readMemberRoles(cluster)), log);
        this.actor = system.systemActorOf(
                ReplicatorActor.create(self, store, dependencies, stats, settings, stopped),
                ReplicatorActor.NAME,
                DispatcherSelector.fromConfig(INTERNAL_DISPATCHER));
        // What is written here would never leave a node without its replicator, so that must not live on and look well.
        CompletableFuture<Void> unused = stopped.thenRun(() -> {
            if (!isClosed.get()) {
                system.terminate();
            }
        });
        this.membershipSubscription =
                membership.subscribe(event -> actor.tell(new ReplicatorActor.MembershipChanged(event)));
    }

    private static Map<NodeId, Set<String>> readMemberRoles(Cluster cluster) {
        Map<NodeId, Set<String>> roles = new HashMap<>();
        cluster.state()
                .getMembers()
                .forEach(member -> roles.put(MembershipView.toNodeId(member.uniqueAddress()), member.getRoles()));
        return roles;
    }

    /**
     * Starts the replication on a node; once per actor system. When that leaves the cluster by Pekko's coordinated shutdown, which a SIGTERM
     * begins, the replication ends as by {@link #close}, after the shards have been handed over.
     *
     * @param system with the cluster provider
     * @param membership of the same system; stays the caller's to close
     */
    public static Crdts start(ActorSystem<?> system, Membership membership, CrdtSettings settings) {
        return createAndRegisterShutdown(system, membership, settings, null);
    }

    /**
     * The same for a node with durable keys.
     *
     * @param system has the {@link #roles} of these keys
     * @param log the same for all members
     */
    public static Crdts start(ActorSystem<?> system, Membership membership, CrdtSettings settings, DurableLog log) {
        return createAndRegisterShutdown(system, membership, settings, log);
    }

    /** Starts the actor, subscribes it to the membership, and has it end when the node leaves the cluster. */
    private static Crdts createAndRegisterShutdown(
            ActorSystem<?> system, Membership membership, CrdtSettings settings, @Nullable DurableLog durableLog) {
        Crdts node = new Crdts(system, membership, settings, durableLog);
        CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
        // While the node is still up, so that it can become the writer if the others stop, too.
        shutdown.addTask(
                CoordinatedShutdown.PhaseServiceStop(),
                "muster-durable-keys",
                () -> isDowned(shutdown) ? CompletableFuture.completedFuture(Done.done()) : node.flushDurableWrites());
        // Not earlier: entities may write while they leave memory.
        shutdown.addTask(
                CoordinatedShutdown.PhaseClusterLeave(),
                "muster-replicated-data",
                () -> node.stopOnClusterLeave(shutdown));
        return node;
    }

    /**
     * The cluster roles by which a node tells the others what its replication does.
     *
     * @param durableKeys how the keys begin that are to be stored: at most 64 prefixes of 1 to 128 bytes, or {@code *} for all keys
     * @throws IllegalArgumentException if they are no such prefixes
     */
    public static List<String> roles(List<String> durableKeys) {
        List<String> roles = new ArrayList<>(
                DurableKeyPrefixes.parse("muster.durable-keys", durableKeys).toRoles());
        roles.add(MemberCapabilities.RELAY_ROLE);
        return List.copyOf(roles);
    }

    /**
     * Ends when this node has joined and has what was stored of durable keys; at once if it has none. Fails with an {@link
     * IllegalStateException} that says why if that takes too long.
     *
     * @param timeout positive, at most 100 days
     */
    public CompletionStage<Void> restored(Duration timeout) {
        DurableLogClient logClient = log;
        if (logClient == null) {
            return CompletableFuture.completedFuture(null);
        }
        // Sessions wait until the node is level with all, which the writer is with nobody before it has merged.
        CompletionStage<Void> synced = sendRequest(
                promise -> new ReplicatorActor.CatchUpWithToken(SessionToken.NONE, timeout, promise), timeout);
        CompletionStage<Void> ended = stopped.thenCompose(
                done -> CompletableFuture.failedFuture(new IllegalStateException("CRDT replication has stopped")));
        return synced.runAfterBoth(catchUp(Level.MAJORITY, timeout), () -> {})
                .runAfterEither(logClient.corruption(), () -> {})
                .runAfterEither(ended, () -> {})
                .exceptionally(cause -> {
                    String reason = stopped.isDone()
                            ? "This node was downed or stopped before the durable keys were restored; "
                                    + "start it again"
                            : logClient
                                    .lastFailure()
                                    .orElse("Timed out after " + timeout.toSeconds()
                                            + " s restoring the durable keys. Check that all members are "
                                            + "reachable and that none logs a store failure.");
                    throw new IllegalStateException(reason, cause);
                });
    }

    @Override
    public Counters counters() {
        return values.counters();
    }

    @Override
    public Sets sets() {
        return values.sets();
    }

    @Override
    public Registers registers() {
        return values.registers();
    }

    @Override
    public Flags flags() {
        return values.flags();
    }

    @Override
    public Maps maps() {
        return values.maps();
    }

    /** The bounded counters. */
    public BoundedCounters boundedCounters() {
        return key -> new SlotBoundedCounter(
                store.slot(CrdtStore.requireValidKey(null, key, Key.Type.BOUNDED_COUNTER)),
                store,
                handleContext,
                this::requestTake);
    }

    /**
     * The presence of a topic. Keep it if you read it often: what it has found out of who is present goes with it.
     *
     * @param topic 1 byte to 1 KiB in UTF-8
     * @throws IllegalArgumentException if the topic is empty or too long
     */
    public Presence presence(String topic) {
        return topics.topic(topic);
    }

    /**
     * The topics in which somebody is present, each with the number of its sessions. For a look now and then: the time that it takes
     * grows with all keys and sessions.
     */
    public SortedMap<String, Integer> presenceTopics() {
        return topics.countSessionsByTopic();
    }

    /**
     * Ends when enough members have all that this node has written so far; fails with {@link LevelNotReached} if they do not say so
     * in time, and at once if there are not as many. With {@link Level#STORED}, when its writes to durable keys are in the store.
     *
     * @param timeout positive, at most 100 days
     * @throws IllegalStateException for {@link Level#STORED} on a node without durable keys
     */
    public CompletionStage<Void> flush(Level level, Duration timeout) {
        if (level.equals(Level.STORED) && log == null) {
            throw new IllegalStateException(
                    "Cannot flush at level STORED because this node has no durable keys. Set them "
                            + "with Node.Builder.durableKeys or muster.durable-keys.");
        }
        return sendRequest(promise -> new ReplicatorActor.Flush(level, timeout, promise), timeout);
    }

    /**
     * Ends when this node has seen all that the token covers; at once if it has, which costs no message. What is read here from then
     * on is not older than what the session has seen, and what is written here is written over it. Fails with {@link NotCaughtUp} if
     * that takes too long, and at once when what is missing is lost; then nothing has changed.
     *
     * @param token of handles on any node
     * @param timeout positive, at most 100 days. A node that has just joined needs some seconds until it can answer.
     */
    public CompletionStage<Void> catchUp(SessionToken token, Duration timeout) {
        CrdtStore.requireValidDuration("timeout", timeout);
        SessionToken missing = store.missingPartOf(token);
        return missing.equals(SessionToken.NONE)
                ? CompletableFuture.completedFuture(null)
                : sendRequest(promise -> new ReplicatorActor.CatchUpWithToken(missing, timeout, promise), timeout);
    }

    /**
     * Ends when this node has all the data that enough members have, as it does some time after it has joined; fails with {@link
     * LevelNotReached} if that takes too long, and at once if there are not as many. Where more than 32 members pass changes on
     * for each other, those from which this node gets them stand for all.
     *
     * @param timeout positive
     */
    public CompletionStage<Void> catchUp(Level level, Duration timeout) {
        requireMemberLevel(level);
        return sendRequest(promise -> new ReplicatorActor.CatchUpWithMembers(level, timeout, promise), timeout);
    }

    /** What was done and dropped so far. */
    public CrdtMetrics metrics() {
        return stats.snapshot();
    }

    /**
     * Ends this node's presence sessions, sends every other member what it was not sent yet, and stops the replication once
     * they all have acknowledged it, or after a second; blocks until then, for two seconds at most. Each member is sent at
     * most {@link CrdtSettings#bufferBytes} at once, and again what it does not acknowledge. Before all that, a node with durable keys waits up
     * to five seconds until its writes are stored.
     *
     * <p>Not guaranteed: that a member gets this node's last writes if it does not answer within the second, or had more than
     * the buffer to get; what another member got reaches it all the same. Handles keep their last values and accept writes
     * that nobody else will see.
     */
    @Override
    public void close() {
        flushDurableWrites().toCompletableFuture().join();
        // Twice the actor's own limit, which it keeps to unless its thread does not run.
        long timeoutMillis = 2 * ReplicatorActor.CLOSE_TIMEOUT.toMillis();
        try {
            stopReplication().get(timeoutMillis, TimeUnit.MILLISECONDS);
        } catch (TimeoutException timedOut) {
            LOG.warn("Timed out waiting for CRDT replication to stop; it will stop with the actor system");
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException impossible) {
            throw new AssertionError("The replicator's stop future must never fail", impossible);
        }
    }

    private static void requireMemberLevel(Level level) {
        if (level.equals(Level.STORED)) {
            throw new IllegalArgumentException(
                    "level must be a number of members, was STORED, which only flush supports");
        }
    }

    private CompletionStage<Boolean> requestTake(KeySlot slot, long amount, Duration timeout) {
        return sendRequest(promise -> new ReplicatorActor.Take(slot.key(), amount, timeout, promise), timeout);
    }

    /** The actor keeps to the timeout, unless it has stopped. */
    @SuppressWarnings("FutureReturnValueIgnored") // both futures serve the promise alone
    private <T> CompletionStage<T> sendRequest(
            Function<CompletableFuture<T>, ReplicatorActor.Command> command, Duration timeout) {
        CrdtStore.requireValidDuration("timeout", timeout);
        CompletableFuture<T> promise = new CompletableFuture<>();
        actor.tell(command.apply(promise));
        CompletableFuture<Void> timedOut = new CompletableFuture<Void>()
                .completeOnTimeout(null, timeout.toMillis() + REPLY_GRACE_MILLIS, TimeUnit.MILLISECONDS);
        timedOut.thenRunAsync(
                () -> promise.completeExceptionally(
                        new TimeoutException("Timed out waiting for a reply from the CRDT replicator")),
                ReplicatorActor.CALLBACK_EXECUTOR);
        promise.whenComplete((result, failure) -> timedOut.cancel(false));
        return promise;
    }

    /** Does what {@link #close} does, and does not wait for it; nor does the shutdown of a downed node, to which nobody listens. */
    private CompletionStage<Done> stopOnClusterLeave(CoordinatedShutdown shutdown) {
        CompletionStage<Done> ended = stopReplication();
        return isDowned(shutdown) ? CompletableFuture.completedFuture(Done.done()) : ended;
    }

    private static boolean isDowned(CoordinatedShutdown shutdown) {
        return shutdown.getShutdownReason()
                .filter(CoordinatedShutdown.clusterDowningReason()::equals)
                .isPresent();
    }

    private CompletionStage<Done> flushDurableWrites() {
        if (log == null || isClosed.get() || !store.hasWritten()) {
            return CompletableFuture.completedFuture(Done.done());
        }
        return flush(Level.STORED, FINAL_FLUSH_TIMEOUT).handle((stored, failure) -> {
            if (failure != null) {
                LOG.warn("This node is stopping without confirmation that its last writes to durable keys were stored");
            }
            return Done.done();
        });
    }

    private CompletableFuture<Done> stopReplication() {
        if (isClosed.compareAndSet(false, true)) {
            store.signalAllListeners();
            membershipSubscription.close();
            topics.closeLocalSessions();
            actor.tell(ReplicatorActor.Close.INSTANCE);
        }
        return stopped;
    }

    private final class HandleReplication implements HandleContext.Replication {
        @Override
        public CompletionStage<Void> syncShard(int shard, Level level, Duration timeout) {
            requireMemberLevel(level);
            return sendRequest(promise -> new ReplicatorActor.Read(shard, level, timeout, promise), timeout);
        }

        @Override
        public CompletionStage<Void> catchUp(SessionToken token, Duration timeout) {
            return Crdts.this.catchUp(token, timeout);
        }

        @Override
        public SessionToken createToken(KeySlot slot) {
            return store.createToken(slot);
        }

        @Override
        public boolean isClosed() {
            return isClosed.get();
        }
    }
}
