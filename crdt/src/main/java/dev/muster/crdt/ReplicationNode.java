package dev.muster.crdt;

import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.Slot;
import dev.muster.crdt.keyspace.Store;
import dev.muster.crdt.keyspace.Watching;
import dev.muster.crdt.presence.Topics;
import dev.muster.crdt.replication.ReplicatorActor;
import dev.muster.crdt.replication.Tallies;
import dev.muster.membership.Membership;
import dev.muster.membership.NodeId;
import dev.muster.membership.Subscription;
import dev.muster.membership.log.OneLineLogger;
import java.time.Duration;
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
import org.slf4j.Logger;

/** Everything the replication of one node consists of, wired. */
final class ReplicationNode {
    private static final Logger LOG = OneLineLogger.of(ReplicationNode.class);

    private static final long GRACE_MILLIS = 1000;

    /** Where Pekko's own actors run: applications block the others. */
    private static final String INTERNAL_DISPATCHER = "pekko.actor.internal-dispatcher";

    private final Store store;
    private final Topics topics;
    private final Watching watching;
    private final Values values;
    private final Tallies tallies;
    private final ActorRef<ReplicatorActor.Command> actor;
    private final Subscription members;
    private final CompletableFuture<Done> stopped = new CompletableFuture<>();
    private final AtomicBoolean isClosed = new AtomicBoolean();

    private ReplicationNode(ActorSystem<?> system, Membership membership, CrdtSettings settings) {
        NodeId self = membership.self().node();
        Executor blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
        HybridClock clock = new HybridClock(settings.maxClockDrift().toMillis());
        this.store = new Store(self.uid(), clock, System::currentTimeMillis);
        this.watching = new Watching(blocking, new ReplicationOfHandles());
        this.values = new StoreValues(store, watching, null);
        this.topics = new Topics(self, store, watching, settings.hideAfter(), System::nanoTime);
        this.tallies = new Tallies();
        this.actor = system.systemActorOf(
                ReplicatorActor.create(self, store, topics, tallies, settings, stopped),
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

    /** Starts the actor, subscribes it to the membership, and has it end when the node leaves the cluster. */
    public static ReplicationNode start(ActorSystem<?> system, Membership membership, CrdtSettings settings) {
        ReplicationNode node = new ReplicationNode(system, membership, settings);
        CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
        // Not earlier: entities may write while they leave memory.
        shutdown.addTask(CoordinatedShutdown.PhaseClusterLeave(), "muster-replicated-data", () -> node.leave(shutdown));
        return node;
    }

    /** See {@code Crdts}. */
    public Values values() {
        return values;
    }

    /** See {@code Crdts}. */
    public BoundedCounters boundedCounters() {
        return key -> new SlotBoundedCounter(
                store.slot(Store.requireKey(null, key, Key.Type.BOUNDED_COUNTER)), store, watching, this::take);
    }

    /** See {@code Crdts}. */
    public Presence presence(String topic) {
        return topics.topic(topic);
    }

    /** See {@code Crdts}. */
    public CompletionStage<Void> flush(Level level, Duration timeout) {
        return request(promise -> new ReplicatorActor.Flush(level, timeout, promise), timeout);
    }

    /** See {@code Crdts}. */
    public CompletionStage<Void> catchUp(SessionToken token, Duration timeout) {
        Store.requirePositive("timeout", timeout);
        SessionToken missing = store.missing(token);
        return missing.equals(SessionToken.NONE)
                ? CompletableFuture.completedFuture(null)
                : request(promise -> new ReplicatorActor.CatchUp(missing, timeout, promise), timeout);
    }

    /** See {@code Crdts}. */
    public CompletionStage<Void> catchUp(Level level, Duration timeout) {
        return request(promise -> new ReplicatorActor.CatchUpWith(level, timeout, promise), timeout);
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

    /** See {@code Crdts}. */
    public CrdtMetrics metrics() {
        return tallies.metrics();
    }

    /** See {@code Crdts}. */
    public void close() {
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

    /** Does what {@link #close} does, and does not wait for it; nor does the shutdown of a downed node, to which nobody listens. */
    private CompletionStage<Done> leave(CoordinatedShutdown shutdown) {
        boolean isDowned = shutdown.getShutdownReason()
                .filter(CoordinatedShutdown.clusterDowningReason()::equals)
                .isPresent();
        CompletionStage<Done> ended = end();
        return isDowned ? CompletableFuture.completedFuture(Done.done()) : ended;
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
            return request(promise -> new ReplicatorActor.Read(shard, level, timeout, promise), timeout);
        }

        @Override
        public CompletionStage<Void> catchUp(SessionToken token, Duration timeout) {
            return ReplicationNode.this.catchUp(token, timeout);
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
