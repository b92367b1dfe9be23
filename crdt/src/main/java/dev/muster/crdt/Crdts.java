package dev.muster.crdt;

import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.durable.DurableLog;
import dev.muster.crdt.durable.LogAccess;
import dev.muster.crdt.durable.Prefixes;
import dev.muster.crdt.keyspace.Slot;
import dev.muster.crdt.keyspace.Store;
import dev.muster.crdt.keyspace.Watching;
import dev.muster.crdt.presence.Topics;
import dev.muster.crdt.replication.Abilities;
import dev.muster.crdt.replication.MemberRoles;
import dev.muster.crdt.replication.ReplicatorActor;
import dev.muster.crdt.replication.Tallies;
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

    private static final long GRACE_MILLIS = 1000;

    /** Where Pekko's own actors run: applications block the others. */
    private static final String INTERNAL_DISPATCHER = "pekko.actor.internal-dispatcher";

    /** How long a node that stops waits for the store; a phase of the shutdown has five seconds. */
    private static final Duration STORE_LIMIT = Duration.ofSeconds(4);

    private final Store store;
    private final @Nullable LogAccess log;
    private final Topics topics;
    private final Watching watching;
    private final Values values;
    private final Tallies tallies;
    private final ActorRef<ReplicatorActor.Command> actor;
    private final Subscription members;
    private final CompletableFuture<Done> stopped = new CompletableFuture<>();
    private final AtomicBoolean isClosed = new AtomicBoolean();

    private Crdts(
            ActorSystem<?> system, Membership membership, CrdtSettings settings, @Nullable DurableLog durableLog) {
        NodeId self = membership.self().node();
        Cluster cluster = Cluster.get(system);
        if (Prefixes.inRoles(cluster.getSelfRoles()).isEmpty() != (durableLog == null)) {
            throw new IllegalArgumentException(
                    "a node must have both a log and the roles of durable keys, or neither; its roles were "
                            + cluster.getSelfRoles());
        }
        this.log = durableLog == null ? null : new LogAccess(durableLog, ReplicatorActor.ANSWERING);
        Executor blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
        HybridClock clock = new HybridClock(settings.maxClockDrift().toMillis());
        this.store = new Store(self.uid(), clock, System::currentTimeMillis);
        this.watching = new Watching(blocking, new ReplicationOfHandles());
        this.values = new StoreValues.Outermost(store, watching);
        this.topics = new Topics(self, store, watching, settings.hideAfter(), System::nanoTime);
        this.tallies = new Tallies();
        var surroundings = new ReplicatorActor.Surroundings(topics, new MemberRoles(() -> rolesIn(cluster)), log);
        this.actor = system.systemActorOf(
                ReplicatorActor.create(self, store, surroundings, tallies, settings, stopped),
                ReplicatorActor.NAME,
                DispatcherSelector.fromConfig(INTERNAL_DISPATCHER));
        // What is written here would never leave a node without its replicator, so that must not live on and look well.
        CompletableFuture<Void> unused = stopped.thenRun(() -> {
            if (!isClosed.get()) {
                system.terminate();
            }
        });
        this.members = membership.subscribe(event -> actor.tell(new ReplicatorActor.Changed(event)));
    }

    private static Map<NodeId, Set<String>> rolesIn(Cluster cluster) {
        Map<NodeId, Set<String>> roles = new HashMap<>();
        cluster.state()
                .getMembers()
                .forEach(member -> roles.put(MembershipView.nodeOf(member.uniqueAddress()), member.getRoles()));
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
        return open(system, membership, settings, null);
    }

    /**
     * The same for a node with durable keys.
     *
     * @param system has the {@link #roles} of these keys
     * @param log the same for all members
     */
    public static Crdts start(ActorSystem<?> system, Membership membership, CrdtSettings settings, DurableLog log) {
        return open(system, membership, settings, log);
    }

    /** Starts the actor, subscribes it to the membership, and has it end when the node leaves the cluster. */
    private static Crdts open(
            ActorSystem<?> system, Membership membership, CrdtSettings settings, @Nullable DurableLog durableLog) {
        Crdts node = new Crdts(system, membership, settings, durableLog);
        CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
        // While the node is still up, so that it can become the writer if the others stop, too.
        shutdown.addTask(
                CoordinatedShutdown.PhaseServiceStop(),
                "muster-durable-keys",
                () -> isDowned(shutdown) ? CompletableFuture.completedFuture(Done.done()) : node.storeLastWrites());
        // Not earlier: entities may write while they leave memory.
        shutdown.addTask(CoordinatedShutdown.PhaseClusterLeave(), "muster-replicated-data", () -> node.leave(shutdown));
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
                Prefixes.parse("muster.durable-keys", durableKeys).roles());
        roles.add(Abilities.RELAYS);
        return List.copyOf(roles);
    }

    /**
     * Ends when this node has joined and has what was stored of durable keys; at once if it has none. Fails with an {@link
     * IllegalStateException} that says why if that takes too long.
     *
     * @param timeout positive, at most 100 days
     */
    public CompletionStage<Void> restored(Duration timeout) {
        LogAccess access = log;
        if (access == null) {
            return CompletableFuture.completedFuture(null);
        }
        // Sessions wait until the node is level with all, which the writer is with nobody before it has merged.
        CompletionStage<Void> level =
                request(promise -> new ReplicatorActor.CatchUp(SessionToken.NONE, timeout, promise), timeout);
        CompletionStage<Void> ended = stopped.thenCompose(
                done -> CompletableFuture.failedFuture(new IllegalStateException("the replication has stopped")));
        return level.runAfterBoth(catchUp(Level.MAJORITY, timeout), () -> {})
                .runAfterEither(access.damage(), () -> {})
                .runAfterEither(ended, () -> {})
                .exceptionally(cause -> {
                    String reason = stopped.isDone()
                            ? "this node was downed or stopped before it had the durable keys; start it again"
                            : access.fault()
                                    .orElse(
                                            "durable keys did not arrive within " + timeout.toSeconds()
                                                    + " s; see whether all members are reachable, and whether one logs a fault of the store");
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
                store.slot(Store.requireKey(null, key, Key.Type.BOUNDED_COUNTER)), store, watching, this::take);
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
        return topics.sessionsByTopic();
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
                    "this node stores no keys; name them by Node.Builder.durableKeys or muster.durable-keys");
        }
        return request(promise -> new ReplicatorActor.Flush(level, timeout, promise), timeout);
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
        Store.requirePositive("timeout", timeout);
        SessionToken missing = store.missing(token);
        return missing.equals(SessionToken.NONE)
                ? CompletableFuture.completedFuture(null)
                : request(promise -> new ReplicatorActor.CatchUp(missing, timeout, promise), timeout);
    }

    /**
     * Ends when this node has all the data that enough members have, as it does some time after it has joined; fails with {@link
     * LevelNotReached} if that takes too long, and at once if there are not as many. Where more than 32 members pass changes on
     * for each other, those from which this node gets them stand for all.
     *
     * @param timeout positive
     */
    public CompletionStage<Void> catchUp(Level level, Duration timeout) {
        requireMembers(level);
        return request(promise -> new ReplicatorActor.CatchUpWith(level, timeout, promise), timeout);
    }

    /** What was done and dropped so far. */
    public CrdtMetrics metrics() {
        return tallies.metrics();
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
        storeLastWrites().toCompletableFuture().join();
        // Twice the actor's own limit, which it keeps to unless its thread does not run.
        long limitMillis = 2 * ReplicatorActor.CLOSE_LIMIT.toMillis();
        try {
            end().get(limitMillis, TimeUnit.MILLISECONDS);
        } catch (TimeoutException late) {
            LOG.warn("the replication did not stop in time; it stops with its actor system");
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException impossible) {
            throw new AssertionError("the replicator never fails its end", impossible);
        }
    }

    private static void requireMembers(Level level) {
        if (level.equals(Level.STORED)) {
            throw new IllegalArgumentException(
                    "level must be a number of members, was STORED, which is for flush only");
        }
    }

    private CompletionStage<Boolean> take(Slot slot, long amount, Duration timeout) {
        return request(promise -> new ReplicatorActor.Take(slot.key(), amount, timeout, promise), timeout);
    }

    /** The actor keeps to the timeout, unless it has stopped. */
    @SuppressWarnings("FutureReturnValueIgnored") // both futures serve the promise alone
    private <T> CompletionStage<T> request(
            Function<CompletableFuture<T>, ReplicatorActor.Command> command, Duration timeout) {
        Store.requirePositive("timeout", timeout);
        CompletableFuture<T> promise = new CompletableFuture<>();
        actor.tell(command.apply(promise));
        CompletableFuture<Void> late = new CompletableFuture<Void>()
                .completeOnTimeout(null, timeout.toMillis() + GRACE_MILLIS, TimeUnit.MILLISECONDS);
        late.thenRunAsync(
                () -> promise.completeExceptionally(new TimeoutException("the replication does not answer")),
                ReplicatorActor.ANSWERING);
        promise.whenComplete((kept, failure) -> late.cancel(false));
        return promise;
    }

    /** Does what {@link #close} does, and does not wait for it; nor does the shutdown of a downed node, to which nobody listens. */
    private CompletionStage<Done> leave(CoordinatedShutdown shutdown) {
        CompletionStage<Done> ended = end();
        return isDowned(shutdown) ? CompletableFuture.completedFuture(Done.done()) : ended;
    }

    private static boolean isDowned(CoordinatedShutdown shutdown) {
        return shutdown.getShutdownReason()
                .filter(CoordinatedShutdown.clusterDowningReason()::equals)
                .isPresent();
    }

    private CompletionStage<Done> storeLastWrites() {
        if (log == null || isClosed.get() || !store.hasWritten()) {
            return CompletableFuture.completedFuture(Done.done());
        }
        return flush(Level.STORED, STORE_LIMIT).handle((stored, failure) -> {
            if (failure != null) {
                LOG.warn("this node stops without knowing that its last writes to durable keys are stored");
            }
            return Done.done();
        });
    }

    private CompletableFuture<Done> end() {
        if (isClosed.compareAndSet(false, true)) {
            store.signalAll();
            members.close();
            topics.leave();
            actor.tell(ReplicatorActor.Close.INSTANCE);
        }
        return stopped;
    }

    private final class ReplicationOfHandles implements Watching.Replication {
        @Override
        public CompletionStage<Void> refresh(int shard, Level level, Duration timeout) {
            requireMembers(level);
            return request(promise -> new ReplicatorActor.Read(shard, level, timeout, promise), timeout);
        }

        @Override
        public CompletionStage<Void> catchUp(SessionToken token, Duration timeout) {
            return Crdts.this.catchUp(token, timeout);
        }

        @Override
        public SessionToken token(Slot slot) {
            return store.token(slot);
        }

        @Override
        public boolean isClosed() {
            return isClosed.get();
        }
    }
}
