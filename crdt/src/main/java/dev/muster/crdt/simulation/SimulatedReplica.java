package dev.muster.crdt.simulation;

import dev.muster.crdt.BoundedCounter;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Level;
import dev.muster.crdt.Presence;
import dev.muster.crdt.SessionToken;
import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.durable.DurableLog;
import dev.muster.crdt.durable.DurableLogClient;
import dev.muster.crdt.durable.LogCommit;
import dev.muster.crdt.durable.LogTask;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.HandleContext;
import dev.muster.crdt.keyspace.KeySlot;
import dev.muster.crdt.presence.PresenceTopics;
import dev.muster.crdt.replication.AddressedMessage;
import dev.muster.crdt.replication.DataTransfers;
import dev.muster.crdt.replication.KnownMembers;
import dev.muster.crdt.replication.MemberCapabilities;
import dev.muster.crdt.replication.PendingPromises;
import dev.muster.crdt.replication.ReplicationMessage;
import dev.muster.crdt.replication.Replicator;
import dev.muster.crdt.replication.ReplicatorActor;
import dev.muster.crdt.replication.WaitOutcome;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.ContextualFuture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs the production replicator in the virtual time of a test kit, in place of {@link ReplicatorActor}.
 *
 * <p>A tick and a summary each visit all shards, which would make idle time expensive. A replica therefore ticks
 * quickly only after an input and while it is {@linkplain #isBusy busy}, and slowly while it has other work or differs
 * from another replica. Otherwise its summaries could find nothing to repair, so it sleeps until the next input, or
 * until an expiry, a takeover or a presence timer is due.
 *
 * <p>Not thread safe, except for the handles.
 */
public final class SimulatedReplica implements HandleContext.Replication, LogTask.Handler {
    private static final Logger LOG = OneLineLogger.of(SimulatedReplica.class);
    private static final CrdtSettings SETTINGS = CrdtSettings.lan();
    private static final Duration RESTING_INTERVAL = Duration.ofMillis(250);

    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    // The ids of promises are positive.
    private static final long RECEIVED_ID = -1;
    private static final long RESTORED_ID = -2;
    private static final long STORED_ID = -3;

    private final NodeId self;
    private final Host host;
    private final MemberCapabilities capabilities;
    private final @Nullable DurableLogClient log;
    private final CrdtStore store;
    private final HandleContext handleContext;
    private final PresenceTopics topics;
    private final Replicator replicator;
    private final PendingPromises promises;
    private final Set<Long> startRequests = new HashSet<>();

    private KnownMembers members = KnownMembers.EMPTY;
    private Runnable onStarted = () -> {};

    /** Only the latest scheduled tick runs. */
    private long tickNumber;

    private boolean isResting = true;
    private boolean hasUnsentWrites;
    private boolean hasUnstoredWrites;
    private boolean isAwaitingStore;
    private volatile boolean isStopped;

    /** The clock, the threads and the network of a simulation. */
    public interface Host {
        long nanoTime();

        long currentTimeMillis();

        /** Runs a task of the replica. Any thread may call this. */
        void execute(Runnable task);

        /** Runs a listener or completes a stage, as code of the application. Any thread may call this. */
        void callBack(Runnable task);

        /** Runs a task later. A routine one may be put off while the whole simulation is idle. */
        void schedule(Duration delay, boolean isRoutine, Runnable task);

        void send(NodeId to, boolean isRoutine, Consumer<SimulatedReplica> arrival);

        /** Returns the replicas of all members, including this one. */
        Collection<SimulatedReplica> members();

        <T> CompletableFuture<T> newFuture();
    }

    /** Creates an empty replica. All members must have the same roles, and use the log if those have durable keys. */
    public SimulatedReplica(NodeId self, List<String> roles, DurableLog durableLog, Host host) {
        this.self = self;
        this.host = host;
        this.capabilities = MemberCapabilities.fromRoles(roles);
        this.log = capabilities.durablePrefixes().isEmpty() ? null : new DurableLogClient(durableLog, host::execute);
        this.store = new CrdtStore(
                self.uid(), new HybridClock(SETTINGS.maxClockDrift().toMillis()), host::currentTimeMillis);
        this.handleContext = new HandleContext(
                task -> host.callBack(() -> runSubscriber(task)),
                delay -> task -> host.schedule(delay, false, () -> host.callBack(task)),
                this);
        this.topics = new PresenceTopics(self, store, handleContext, SETTINGS.hideAfter(), host::nanoTime);
        this.replicator = new Replicator(self, store, SETTINGS, new SplittableRandom(self.uid()));
        this.promises = new PendingPromises(host::callBack);
        store.setWakeUp(this::onWritten);
    }

    public NodeId id() {
        return self;
    }

    public CrdtStore store() {
        return store;
    }

    public HandleContext handleContext() {
        return handleContext;
    }

    public Presence presence(String topic) {
        return topics.topic(topic);
    }

    public void onMembershipEvent(MembershipEvent event) {
        members = members.updatedWith(event);
        SortedMap<NodeId, MemberCapabilities> current = new TreeMap<>();
        members.current().forEach(member -> current.put(member, capabilities));
        replicator.onMembersChanged(host.nanoTime(), current);
        replicator.onMembershipEvent(host.nanoTime(), event);
        topics.onMembershipEvent(host.nanoTime(), event);
        recordWork();
    }

    /** Runs the action when the replica has the data of the other members and of the log, as a starting node does. */
    public void whenStarted(Runnable action) {
        onStarted = action;
        startRequests.add(RECEIVED_ID);
        replicator.requestTransfer(host.nanoTime(), RECEIVED_ID, DataTransfers.Goal.RECEIVED, START_TIMEOUT);
        if (log != null) {
            startRequests.add(RESTORED_ID);
            replicator.requestCatchUp(host.nanoTime(), RESTORED_ID, SessionToken.NONE, START_TIMEOUT);
        }
    }

    /** Returns whether a write or a request of this replica is still under way. */
    public boolean isBusy() {
        return hasUnsentWrites || hasUnstoredWrites || isWaiting();
    }

    private boolean isWaiting() {
        return replicator.unacknowledgedBytes() > 0
                || !promises.isEmpty()
                || !startRequests.isEmpty()
                || isAwaitingStore;
    }

    /** Ends the replica as a crash does. */
    public void stop() {
        isStopped = true;
        store.refuseUpdates();
    }

    public CompletionStage<Void> flush(Level level, Duration timeout) {
        if (level.equals(Level.STORED) && log == null) {
            throw new IllegalStateException("Cannot flush at level STORED because this node has no durable keys");
        }
        return request(
                timeout,
                promise -> replicator.requestFlush(
                        host.nanoTime(), promises.registerLevelRequest(level, promise), level, timeout));
    }

    public CompletionStage<Boolean> take(KeySlot slot, long amount, Duration timeout) {
        return request(timeout, promise -> {
            long id = promises.registerTake(new ReplicatorActor.Take(slot.key(), amount, timeout, promise));
            replicator.requestTake(host.nanoTime(), id, slot.key(), amount, timeout);
        });
    }

    @Override
    public CompletionStage<Void> syncShard(int shard, Level level, Duration timeout) {
        if (level.equals(Level.STORED)) {
            throw new IllegalArgumentException("level must be a number of members, was STORED");
        }
        return request(
                timeout,
                promise -> replicator.requestRead(
                        host.nanoTime(), promises.registerLevelRequest(level, promise), level, timeout, shard));
    }

    @Override
    public CompletionStage<Void> catchUp(SessionToken token, Duration timeout) {
        SessionToken missing = store.missingPartOf(token);
        return missing.equals(SessionToken.NONE)
                ? ContextualFuture.completed(null)
                : request(
                        timeout,
                        promise -> replicator.requestCatchUp(
                                host.nanoTime(), promises.registerSessionCatchUp(promise), missing, timeout));
    }

    @Override
    public SessionToken createToken(KeySlot slot) {
        return store.createToken(slot);
    }

    @Override
    public boolean isClosed() {
        return isStopped;
    }

    private <T> CompletionStage<T> request(Duration timeout, Consumer<CompletableFuture<T>> start) {
        CrdtStore.requireValidDuration("timeout", timeout);
        CompletableFuture<T> promise = host.newFuture();
        host.execute(() -> {
            host.schedule(
                    timeout.plusSeconds(1),
                    true,
                    () -> host.callBack(() -> promise.completeExceptionally(
                            new TimeoutException("Timed out waiting for a reply from the CRDT replicator"))));
            store.drainDirtyShards(replicator::onLocalWrite);
            start.accept(promise);
            recordWork();
            advance();
        });
        return promise;
    }

    @Override
    public void openLog() {
        afterLogTask(Objects.requireNonNull(log).open(), replayed -> replicator.onLogOpened(host.nanoTime(), replayed));
    }

    @Override
    public void appendToLog(LogCommit commit) {
        afterLogTask(
                Objects.requireNonNull(log).storeCommit(commit).thenApply(done -> commit), replicator::onLogAppended);
    }

    private <T> void afterLogTask(CompletionStage<T> task, Consumer<T> onSuccess) {
        Object unused = task.whenComplete((result, failure) -> host.execute(() -> {
            if (failure == null) {
                onSuccess.accept(result);
            } else {
                replicator.onLogFailed(host.nanoTime());
            }
            recordWork();
        }));
    }

    private void onWritten() {
        host.execute(() -> {
            hasUnsentWrites = true;
            hasUnstoredWrites = log != null;
            recordWork();
        });
    }

    /** Ends a sleep, because the wall clock may have jumped past an expiry. */
    public void onClockSet() {
        recordWork();
    }

    private void recordWork() {
        if (isResting) {
            isResting = false;
            scheduleTick(SETTINGS.flushInterval(), false);
        }
    }

    private void scheduleTick(Duration delay, boolean isRoutine) {
        long number = ++tickNumber;
        host.schedule(delay, isRoutine, () -> {
            if (number == tickNumber && !isStopped) {
                tick();
            }
        });
    }

    private void tick() {
        isResting = true;
        topics.tick(host.nanoTime());
        hasUnsentWrites = false;
        store.setWakeUp(this::onWritten);
        store.drainDirtyShards(replicator::onLocalWrite);
        if (hasUnstoredWrites && !isAwaitingStore) { // Only this tells when they are stored.
            hasUnstoredWrites = false;
            isAwaitingStore = true;
            replicator.requestFlush(host.nanoTime(), STORED_ID, Level.STORED, START_TIMEOUT);
        }
        advance();
        if (isBusy()) {
            recordWork();
        } else if (isResting) {
            rest();
        }
    }

    private void rest() {
        long replicatorNanos = replicator.idleNanos(host.nanoTime());
        long presenceNanos = topics.idleNanos();
        if (replicatorNanos == 0
                || presenceNanos == 0
                || !host.members().stream().allMatch(this::hasSameData)) {
            scheduleTick(RESTING_INTERVAL, !topics.needsTicks());
            return;
        }

        long sleepNanos = Math.min(replicatorNanos, presenceNanos);
        if (sleepNanos != Long.MAX_VALUE) {
            scheduleTick(Duration.ofNanos(sleepNanos), false);
        }
    }

    private boolean hasSameData(SimulatedReplica other) {
        for (int shard = 0; shard < Key.SHARDS; shard++) {
            if (store.shard(shard).hash(0) != other.store.shard(shard).hash(0)) {
                return false;
            }
        }
        return true;
    }

    private void advance() {
        if (!isStopped) {
            send(replicator.tick(host.nanoTime()));
            processResults();
        }
    }

    /** The messages to one member travel together, because a join sends hundreds at a time. */
    private void send(List<AddressedMessage> outgoing) {
        Map<NodeId, List<ReplicationMessage>> byReceiver = new LinkedHashMap<>();
        for (AddressedMessage next : outgoing) {
            byReceiver.computeIfAbsent(next.to(), first -> new ArrayList<>()).add(next.message());
        }
        byReceiver.forEach((to, messages) -> {
            boolean isRoutine = messages.stream()
                    .allMatch(message -> message instanceof ReplicationMessage.Summary summary && summary.isInSync());
            host.send(to, isRoutine, receiver -> {
                if (!isRoutine) {
                    receiver.recordWork();
                }
                List<AddressedMessage> replies = new ArrayList<>();
                messages.forEach(
                        message -> replies.addAll(receiver.replicator.receive(host.nanoTime(), self, message)));
                receiver.send(replies);
                receiver.processResults();
            });
        });
    }

    private void processResults() {
        replicator.drainWarnings().forEach(warning -> LOG.warn("{}", warning));
        replicator.drainTakeResults(host.nanoTime()).forEach(result -> promises.onTakeFinished(result, this::undo));
        for (WaitOutcome outcome : replicator.drainOutcomes(host.nanoTime())) {
            if (outcome.requestId() == STORED_ID) {
                isAwaitingStore = false;
            } else if (!startRequests.remove(outcome.requestId())) {
                promises.onRequestFinished(outcome);
            } else if (startRequests.isEmpty()) {
                onStarted.run();
            }
        }
        replicator.nextLogTask(host.nanoTime()).ifPresent(task -> task.dispatchTo(this));
    }

    private void undo(ReplicatorActor.UndoTake undo) {
        Key key = undo.key();
        store.write(key.shard(), shard -> BoundedCounter.in(shard, key).returned(self.uid(), undo.amount()));
    }

    /** An {@link Error}, such as a failed assertion, ends the simulation. */
    private static void runSubscriber(Runnable delivery) {
        try {
            delivery.run();
        } catch (Exception failure) { // Kotlin code can throw checked exceptions without declaring them.
            LOG.warn("A subscriber to replicated data threw an exception", failure);
        }
    }
}
