package dev.muster.crdt;

import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.durable.DurableKeyPrefixes;
import dev.muster.crdt.durable.DurableLog;
import dev.muster.crdt.durable.DurableLogClient;
import dev.muster.crdt.handover.HandOver;
import dev.muster.crdt.handover.HandOverCourier;
import dev.muster.crdt.handover.HandOverPlaces;
import dev.muster.crdt.handover.HandOverSetup;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.ExpiringPrefixes;
import dev.muster.crdt.keyspace.HandleContext;
import dev.muster.crdt.keyspace.HeldStage;
import dev.muster.crdt.keyspace.KeySlot;
import dev.muster.crdt.metrics.CrdtMetrics;
import dev.muster.crdt.metrics.HandOverMetrics;
import dev.muster.crdt.presence.PresenceTopics;
import dev.muster.crdt.replication.DataTransfers;
import dev.muster.crdt.replication.MemberRoles;
import dev.muster.crdt.replication.ReplicationStats;
import dev.muster.crdt.replication.ReplicatorActor;
import dev.muster.crdt.simulation.SimulatedReplica;
import dev.muster.membership.Membership;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import dev.muster.membership.Subscription;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.Internal;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.threads.ApplicationCode;
import dev.muster.membership.threads.ContextualFuture;
import dev.muster.membership.threads.HeldEffects;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.ScheduledTask;
import dev.muster.membership.threads.SteadyClock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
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
 * The entry point to a node's replicated data: counters, sets, registers, flags, maps and presence.
 *
 * <p>Writes take effect locally at once and are replicated in the background, so all members eventually converge. The
 * cost of a write depends on the size of the change, not of the value. Every member holds a full copy of all data. Data
 * survives as long as at least one member is running; only durable keys survive a restart of the whole cluster.
 *
 * <pre>{@code
 * CounterHandle visits = crdts.counters().get("visits");
 * visits.increment();
 * crdts.flush(Level.MAJORITY, Duration.ofSeconds(3)).toCompletableFuture().join();
 * }</pre>
 *
 * <p>Thread safe. Stages that have to wait are completed on a dedicated thread pool, so their callbacks may block.
 */
public final class Crdts implements Values, ReplicatedData, AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(Crdts.class);

    private static final long REPLY_GRACE_MILLIS = 1000;

    private static final int MAX_TIMEOUT_THREADS = 1024;
    private static final int MAX_LOG_THREADS = 4;
    private static final String DOWNED =
            "CRDT replication has stopped, because this node was downed; restart its process";
    private static final Duration MAX_TIMEOUT = Duration.ofDays(100);

    /** The dispatcher of Pekko's own actors. Application code can block the other dispatchers. */
    private static final String INTERNAL_DISPATCHER = "pekko.actor.internal-dispatcher";

    /**
     * How long a stopping node waits for its writes to be stored. It is below the five-second timeout of a shutdown
     * phase.
     */
    private static final Duration FINAL_FLUSH_TIMEOUT = Duration.ofSeconds(4);

    /** How long a leaving node waits for the other members to have its data. The shutdown phase must allow for it. */
    private static final Duration LEAVE_TRANSFER_TIMEOUT = Duration.ofSeconds(10);

    private final CrdtStore store;

    /** It is shared, so that two handles of one counter are equal. */
    private final SlotBoundedCounter.RemoteTaker remoteTaker = this::requestTake;

    private final DurableKeyPrefixes durablePrefixes;
    private final HandOverPlaces places;
    private final HandOverCourier courier;
    private final Set<CompletableFuture<?>> pendingRequests = ConcurrentHashMap.newKeySet();
    /** Why requests fail at once, or null while replication is running. */
    private volatile @Nullable String stopReason;

    /** Completes when replication has stopped and the unacknowledged writes have been handed over. */
    private final CompletableFuture<Done> handedOver;

    /** The number of this node's writes that its last flush has stored. */
    private volatile long storedWriteCount;

    private final @Nullable DurableLogClient log;
    private final NodeThreads threads;

    /** Separate from the threads that complete replies, so that it works when callbacks have blocked all of those. */
    private final Executor timeoutExecutor;

    private final PresenceTopics topics;
    private final HandleContext handleContext;
    private final Values values;
    private final ReplicationStats stats;
    private final ActorRef<ReplicatorActor.Command> actor;
    private final Subscription membershipSubscription;
    private final CompletableFuture<Done> stopped = new CompletableFuture<>();
    private final AtomicBoolean isClosed = new AtomicBoolean();

    private Crdts(
            ActorSystem<?> system,
            Membership membership,
            CrdtSettings settings,
            @Nullable DurableLog durableLog,
            HandOverPlaces places) {
        NodeId self = membership.self().node();
        Cluster cluster = Cluster.get(system);
        this.places = places;
        this.durablePrefixes = DurableKeyPrefixes.fromRoles(cluster.getSelfRoles());
        if (durablePrefixes.isEmpty() != (durableLog == null)) {
            throw new IllegalArgumentException(
                    "A node must have both a durable log and durable-key roles, or neither; its roles were "
                            + cluster.getSelfRoles());
        }
        this.threads = NodeThreads.of(system);
        this.timeoutExecutor = threads.newElasticPool(threads.named("muster-crdt-timeouts"), MAX_TIMEOUT_THREADS);
        this.log = durableLog == null
                ? null
                : new DurableLogClient(
                        durableLog, threads.newElasticPool(threads.named("muster-crdt-log"), MAX_LOG_THREADS));
        Executor subscribers =
                ApplicationCode.of(system).newExecutor("muster-crdt-subscriber", "A subscriber to replicated data");
        HybridClock clock = new HybridClock(settings.maxClockDrift().toMillis());
        this.store = new CrdtStore(
                self.uid(),
                clock,
                System::currentTimeMillis,
                new SteadyClock(System::currentTimeMillis, System::nanoTime));
        this.handleContext = new HandleContext(subscribers, threads::delayed, new HandleReplication());
        this.values = new StoreBackedValues.TopLevel(store, handleContext);
        this.topics = new PresenceTopics(self, store, handleContext, settings.hideAfter(), System::nanoTime);
        this.stats = new ReplicationStats();
        var dependencies =
                new ReplicatorActor.Dependencies(topics, new MemberRoles(() -> readMemberRoles(cluster)), log);
        this.actor = system.systemActorOf(
                ReplicatorActor.create(self, store, dependencies, stats, settings, stopped),
                ReplicatorActor.NAME,
                DispatcherSelector.fromConfig(INTERNAL_DISPATCHER));
        // Without the replicator, local writes would never be replicated, so terminate the node rather than let it
        // appear healthy.
        CompletableFuture<Void> unused = stopped.thenRun(() -> {
            if (!isClosed.get()) {
                system.terminate();
            }
        });
        this.courier = new HandOverCourier(places, store, durablePrefixes, this::awaitDataSafe, threads);
        this.membershipSubscription = membership.subscribeInline(event -> {
            actor.tell(new ReplicatorActor.MembershipChanged(event));
            if (event instanceof MembershipEvent.Up && event.node().equals(self)) {
                courier.onSelfUp();
            } else if (event instanceof MembershipEvent.Downed && event.node().equals(self)) {
                failPendingRequests(DOWNED);
            } else if (event instanceof MembershipEvent.Removed) {
                courier.onMemberRemoved();
            }
        });
        this.handedOver = stopped.thenApplyAsync(done -> handOver(), timeoutExecutor);
    }

    private static Map<NodeId, Set<String>> readMemberRoles(Cluster cluster) {
        Map<NodeId, Set<String>> roles = new HashMap<>();
        cluster.state()
                .getMembers()
                .forEach(member -> roles.put(MembershipView.toNodeId(member.uniqueAddress()), member.getRoles()));
        return roles;
    }

    /**
     * Starts replication without durable keys. Call this method once per actor system. When the node leaves the cluster
     * through Pekko's coordinated shutdown, for example after a SIGTERM, replication stops as if by {@link #close} once
     * the entity shards have been handed off.
     *
     * <p>Unlike a {@code Node}, an instance that is started here has no hand-overs. If it is downed or stops before the
     * other members have acknowledged its writes, it logs an error and those writes are lost. Use {@link #flush} for
     * writes that must survive.
     *
     * @param system an actor system that uses the cluster provider
     * @param membership the membership of the same system; the caller remains responsible for closing it
     * @throws IllegalArgumentException if the system has durable-key roles
     */
    public static Crdts start(ActorSystem<?> system, Membership membership, CrdtSettings settings) {
        return createAndRegisterShutdown(system, membership, settings, null);
    }

    /**
     * Starts replication with durable keys. Otherwise the same as {@link #start(ActorSystem, Membership,
     * CrdtSettings)}.
     *
     * @param system an actor system whose cluster roles include the {@link #roles} for the durable keys
     * @param log the log in which the durable keys are stored; all members must use the same one
     * @throws IllegalArgumentException if the system has no durable-key roles
     */
    public static Crdts start(ActorSystem<?> system, Membership membership, CrdtSettings settings, DurableLog log) {
        return createAndRegisterShutdown(system, membership, settings, log);
    }

    /** Creates the instance and registers the coordinated shutdown tasks that flush and stop it. */
    private static Crdts createAndRegisterShutdown(
            ActorSystem<?> system, Membership membership, CrdtSettings settings, @Nullable DurableLog durableLog) {
        Crdts node = new Crdts(
                system,
                membership,
                settings,
                durableLog,
                HandOverSetup.of(system).places());
        if (node.places.all().isEmpty()) {
            LOG.warn(
                    "Replicated data was started without a Node, so it has no hand-overs. Writes that the other members"
                            + " have not acknowledged are lost if this node is downed; flush those that must survive.");
        }
        CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
        // Flush while the node is still Up, so that it can become the log writer if the other members are stopping too.
        shutdown.addTask(
                CoordinatedShutdown.PhaseServiceStop(),
                "muster-durable-keys",
                () -> isDowned(shutdown) ? CompletableFuture.completedFuture(Done.done()) : node.prepareToLeave());
        // Do not stop in an earlier phase, because entities can write while they passivate.
        shutdown.addTask(
                CoordinatedShutdown.PhaseClusterLeave(),
                "muster-replicated-data",
                () -> node.stopReplication(isDowned(shutdown)));
        return node;
    }

    /**
     * Returns the Pekko cluster roles with which a node advertises its durable keys to other members.
     *
     * @param durableKeys the prefixes of the keys to store: at most 64 prefixes of 1 to 128 bytes each, or {@code *}
     *     for all keys. Corresponds to {@code muster.durable-keys}, which is empty by default.
     * @throws IllegalArgumentException if there are too many prefixes or one is invalid
     */
    public static List<String> roles(List<String> durableKeys) {
        return List.copyOf(
                DurableKeyPrefixes.parse("muster.durable-keys", durableKeys).toRoles());
    }

    /**
     * Returns the Pekko cluster roles with which a node advertises the keys that expire.
     *
     * @param timesToLive the time to live of each prefix, which follows the rules of {@link #roles}
     * @throws IllegalArgumentException if there are too many prefixes, or a prefix or a time is invalid
     */
    public static List<String> expiryRoles(Map<String, Duration> timesToLive) {
        String setting = "muster.expiring-keys";
        DurableKeyPrefixes.parse(setting, List.copyOf(timesToLive.keySet()));
        return timesToLive.entrySet().stream()
                .map(rule -> ExpiringPrefixes.toRole(
                        rule.getKey().replace("*", ""),
                        ExpiringPrefixes.requireValid("each time in " + setting, rule.getValue())))
                .toList();
    }

    /**
     * Returns a stage that completes once this node has the data of every reachable member. It fails with
     * {@link LevelNotReached} on timeout. Call this method after the node has joined.
     *
     * @param timeout positive and at most 100 days
     */
    public CompletionStage<Void> received(Duration timeout) {
        return transfer(DataTransfers.Goal.RECEIVED, timeout);
    }

    /** Works like {@link #received}, but fails only when no data has arrived for the given time. */
    @Internal
    public CompletionStage<Void> receivedUnlessStalled(Duration timeout) {
        Duration capped = timeout.compareTo(MAX_TIMEOUT) < 0 ? timeout : MAX_TIMEOUT;
        return sendRequest(
                promise -> new ReplicatorActor.Transfer(DataTransfers.Goal.JOINED, capped, promise), MAX_TIMEOUT);
    }

    /**
     * Returns one page of the top-level keys that have a value in this node's copy, in the order of
     * {@link String#compareTo}.
     *
     * @param prefix the start of the keys, or an empty string for all
     * @param after the last key of the previous page, or an empty string for the first page
     * @param limit the size of the page, 1 to 10,000. A shorter page is the last
     */
    @Override
    public List<String> keys(KeyKind kind, String prefix, String after, int limit) {
        return KeyListing.list(store, kind, prefix, after, limit);
    }

    /**
     * Returns a stage that completes once this node has joined the cluster and received the stored state of the durable
     * keys. It completes immediately if the node has no durable keys. It fails with an {@link IllegalStateException}
     * that gives the reason if the timeout expires, the log is corrupt, or the node stops.
     *
     * @param timeout positive and at most 100 days
     */
    public CompletionStage<Void> restored(Duration timeout) {
        DurableLogClient logClient = log;
        if (logClient == null) {
            return ContextualFuture.completed(null);
        }
        // A session catch-up waits until this node is in sync with all members, which cannot happen before the log
        // writer has merged the log.
        CompletionStage<Void> synced = sendRequest(
                promise -> new ReplicatorActor.CatchUpWithToken(SessionToken.NONE, timeout, promise), timeout);
        CompletionStage<Void> ended = stopped.thenCompose(
                done -> CompletableFuture.failedFuture(new IllegalStateException("CRDT replication has stopped")));
        return synced.runAfterBoth(catchUp(Level.MAJORITY, timeout), () -> {})
                .thenCompose(inSync -> courier.awaitEarlierClusters())
                .runAfterEither(logClient.corruption(), () -> {})
                .runAfterEither(ended, () -> {})
                .exceptionally(cause -> {
                    String reason = stopped.isDone() || stopReason != null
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

    /** Returns the bounded counters, which never fall below zero. */
    @Override
    public BoundedCounters boundedCounters() {
        return key -> new SlotBoundedCounter(
                store.slot(CrdtStore.requireValidKey(null, key, Key.Type.BOUNDED_COUNTER)),
                store,
                handleContext,
                remoteTaker);
    }

    /**
     * Returns the presence of a topic. If you read it often, keep the returned object, because it caches the decoded
     * sessions.
     *
     * @param topic the name of the topic; 1 byte to 1 KiB in UTF-8
     * @throws IllegalArgumentException if the name is empty, too long, not valid Unicode, or contains U+0000
     */
    @Override
    public Presence presence(String topic) {
        return topics.topic(topic);
    }

    /**
     * Returns the number of sessions in each presence topic that has any. Intended for occasional inspection: it takes
     * time linear in the total number of keys and sessions.
     */
    @Internal
    public SortedMap<String, Integer> presenceTopics() {
        return topics.countSessionsByTopic();
    }

    /**
     * Waits until enough members have received everything that this node has written or removed so far. With
     * {@link Level#STORED}, it instead waits until this node's writes to durable keys are in the store.
     *
     * @param timeout positive and at most 100 days
     * @return a stage that fails with {@link LevelNotReached} if too few members acknowledge in time, or immediately if
     *     the cluster has too few members. It fails at once with {@link IllegalStateException} if this node has been
     *     downed or has stopped
     * @throws IllegalStateException if the level is {@link Level#STORED} and this node has no durable keys
     */
    @Override
    public CompletionStage<Void> flush(Level level, Duration timeout) {
        if (level.equals(Level.STORED) && log == null) {
            throw new IllegalStateException(
                    "Cannot flush at level STORED because this node has no durable keys. Set them "
                            + "with Node.Builder.durableKeys or muster.durable-keys.");
        }
        return HeldStage.after(
                HeldEffects.ifAny(),
                handleContext,
                "flush(...)",
                timeout,
                () -> sendRequest(promise -> new ReplicatorActor.Flush(level, timeout, promise), timeout));
    }

    /**
     * Waits until this node has received all writes that the token covers. If it already has, the stage completes
     * immediately and no message is sent. Afterward, reads on this node are at least as recent as the session's, and
     * writes on this node supersede what the session has read.
     *
     * @param token a token from handles on any node
     * @param timeout positive and at most 100 days. Allow a few seconds on a node that has just joined.
     * @return a stage that fails with {@link NotCaughtUp} on timeout, or immediately if the missing writes are lost. A
     *     failure changes no data.
     */
    @Override
    public CompletionStage<Void> catchUp(SessionToken token, Duration timeout) {
        CrdtStore.requireValidDuration("timeout", timeout);
        SessionToken missing = store.missingPartOf(token);
        return missing.equals(SessionToken.NONE)
                ? ContextualFuture.completed(null)
                : sendRequest(promise -> new ReplicatorActor.CatchUpWithToken(missing, timeout, promise), timeout);
    }

    /**
     * Waits until this node has received all the data that enough members have, for example after it has joined. In a
     * cluster of more than 32 members, where changes are relayed, it is enough to catch up with this node's direct
     * peers.
     *
     * @param timeout positive and at most 100 days
     * @return a stage that fails with {@link LevelNotReached} on timeout, or immediately if the cluster has too few
     *     members
     * @throws IllegalArgumentException if the level is {@link Level#STORED}
     */
    public CompletionStage<Void> catchUp(Level level, Duration timeout) {
        requireMemberLevel(level);
        return sendRequest(promise -> new ReplicatorActor.CatchUpWithMembers(level, timeout, promise), timeout);
    }

    /** Returns a snapshot of this node's replication statistics. */
    @Internal
    public CrdtMetrics metrics() {
        return stats.snapshot();
    }

    /** Returns a snapshot of this node's statistics about hand-overs. */
    @Internal
    public HandOverMetrics handOverMetrics() {
        return stats.handOverSnapshot();
    }

    /**
     * Stops replication gracefully. The method waits up to ten seconds until the other members have all of this node's
     * data, and up to four until its durable writes are stored. It then closes this node's presence sessions, and waits
     * up to one second for all members to acknowledge the last writes. It hands over whatever they lack.
     *
     * <p>After closing, handles keep their last values, and writes throw {@link IllegalStateException}.
     */
    @Override
    public void close() {
        prepareToLeave().toCompletableFuture().join();
        long timeoutMillis =
                ReplicatorActor.CLOSE_TIMEOUT.plus(FINAL_FLUSH_TIMEOUT).toMillis();
        try {
            stopReplication(false).get(timeoutMillis, TimeUnit.MILLISECONDS);
        } catch (TimeoutException timedOut) {
            LOG.warn("Timed out waiting for CRDT replication to stop; it will stop with the actor system");
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException impossible) {
            throw new AssertionError("The replicator's stop future must never fail", impossible);
        }
    }

    /**
     * Returns the handles on a replica of a test kit.
     *
     * @hidden because the Javadoc tool of Java 17 crashes on the parameter's type
     */
    @Internal
    @SuppressWarnings("InvalidBlockTag") // Javadoc allows this tag on a method.
    public static ReplicatedData handlesOf(SimulatedReplica replica) {
        return new SimulatedData(replica);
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

    /**
     * Sends a command to the replicator and returns its promise. The actor enforces the timeout; the fallback timer
     * here covers an actor that is stuck.
     */
    // The dependent futures only clean up after the promise, which is compared by identity.
    @SuppressWarnings({"FutureReturnValueIgnored", "CollectionUndefinedEquality"})
    private <T> CompletionStage<T> sendRequest(
            Function<CompletableFuture<T>, ReplicatorActor.Command> command, Duration timeout) {
        CrdtStore.requireValidDuration("timeout", timeout);
        CompletableFuture<T> promise = new ContextualFuture<>();
        pendingRequests.add(promise);
        promise.whenComplete((result, failure) -> pendingRequests.remove(promise));
        if (stopReason != null) {
            promise.completeExceptionally(new IllegalStateException(stopReason));
            return promise;
        }
        actor.tell(command.apply(promise));
        ScheduledTask timedOut = threads.schedule(
                timeout.plusMillis(REPLY_GRACE_MILLIS),
                timeoutExecutor,
                () -> promise.completeExceptionally(
                        new TimeoutException("Timed out waiting for a reply from the CRDT replicator")));
        promise.whenComplete((result, failure) -> timedOut.cancel());
        return promise;
    }

    /** Waits for data to move between this node and its peers. */
    private CompletionStage<Void> transfer(DataTransfers.Goal goal, Duration timeout) {
        return sendRequest(promise -> new ReplicatorActor.Transfer(goal, timeout, promise), timeout);
    }

    /** Fails each request on a thread of its own, because its callbacks may block. */
    private void failPendingRequests(String reason) {
        stopReason = stopReason == null ? reason : stopReason;
        pendingRequests.forEach(promise ->
                timeoutExecutor.execute(() -> promise.completeExceptionally(new IllegalStateException(stopReason))));
    }

    private boolean awaitDataSafe() {
        return transfer(DataTransfers.Goal.HELD_BY_ALL, FINAL_FLUSH_TIMEOUT)
                .thenCompose(held -> log == null
                        ? CompletableFuture.<Void>completedFuture(null)
                        : flush(Level.STORED, FINAL_FLUSH_TIMEOUT))
                .handle((safe, failure) -> failure == null)
                .toCompletableFuture()
                .join();
    }

    private static boolean isDowned(CoordinatedShutdown shutdown) {
        return shutdown.getShutdownReason()
                .filter(CoordinatedShutdown.clusterDowningReason()::equals)
                .isPresent();
    }

    private CompletionStage<Done> prepareToLeave() {
        if (isClosed.get() || stopped.isDone()) {
            return CompletableFuture.completedFuture(Done.done());
        }
        actor.tell(ReplicatorActor.Stopping.LEAVING);
        return transfer(DataTransfers.Goal.HELD_BY_REMAINING, LEAVE_TRANSFER_TIMEOUT)
                .handle((held, failure) -> {
                    if (failure != null) {
                        LOG.warn(
                                "This node is stopping although a member has not confirmed that it has all replicated data");
                    }
                    return Done.done();
                })
                .thenCombine(flushDurableWrites(), (held, stored) -> held);
    }

    private CompletionStage<Done> flushDurableWrites() {
        long writeCount = store.writeCount();
        if (log == null || writeCount == 0) {
            return CompletableFuture.completedFuture(Done.done());
        }
        return flush(Level.STORED, FINAL_FLUSH_TIMEOUT).handle((stored, failure) -> {
            if (failure == null) {
                storedWriteCount = writeCount;
            } else {
                LOG.warn("This node is stopping without confirmation that its last writes to durable keys were stored");
            }
            return Done.done();
        });
    }

    private CompletableFuture<Done> stopReplication(boolean isDowned) {
        if (isClosed.compareAndSet(false, true)) {
            store.refuseUpdates();
            store.signalAllListeners();
            courier.close();
            topics.closeLocalSessions();
            if (isDowned) {
                failPendingRequests(DOWNED);
            }
            actor.tell(
                    isDowned
                            ? ReplicatorActor.Stopping.DOWNED
                            : new ReplicatorActor.Close(ReplicatorActor.CLOSE_TIMEOUT));
        }
        return handedOver;
    }

    /** Runs after the replicator has stopped, for whatever reason. Blocks. */
    private Done handOver() {
        membershipSubscription.close();
        courier.close();
        failPendingRequests("CRDT replication has stopped");
        HandOver handOver =
                new HandOver(store.replica(), places.clusterId().getAsLong(), durablePrefixes, store.collectHandOver());
        boolean isStored = log == null || stats.areWritesStored() || store.writeCount() == storedWriteCount;
        if (!(stats.areWritesDelivered() && isStored) && handOver.writeCount() > 0 && !places.leave(handOver)) {
            stats.addLostWrites(handOver.writeCount());
        }
        return Done.done();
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
