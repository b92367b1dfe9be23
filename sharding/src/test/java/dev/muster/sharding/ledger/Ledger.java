package dev.muster.sharding.ledger;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.storage.ErasureEntries;
import dev.muster.entities.storage.StoredDeliveryState;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.RequestForgotten;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.cluster.handoff.NodeLeave;
import dev.muster.sharding.cluster.routing.ControlMessage;
import dev.muster.sharding.cluster.transport.StreamBatch;
import dev.muster.sharding.ledger.HandlerRun.Instance;
import dev.muster.sharding.ledger.LedgerEntry.Mode;
import dev.muster.sharding.ledger.LedgerEntry.Origin;
import dev.muster.sharding.ledger.LedgerEntry.Work;
import dev.muster.sharding.testkit.simulation.RoutedCluster;
import dev.muster.sharding.testkit.simulation.RoutedNode;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedStore;
import dev.muster.sharding.testkit.simulation.VirtualScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Records every request of one run, and the incidents that can explain a missing one. {@link Oracle} judges them. */
final class Ledger implements RoutedCluster.Observer {
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Map<RarePath, Long> counts;
    private final @Nullable Consumer<String> log;
    private final List<LedgerEntry> entries = new ArrayList<>();
    private final List<HandlerRun> runs = new ArrayList<>();
    private final Map<EntityName, Instance> instances = new HashMap<>();
    private final Map<EntityName, AccountHistory> histories = new HashMap<>();
    private final Set<HandlerRun> withheld = new HashSet<>();
    private final Set<String> callKeys = new HashSet<>();
    private final List<Incident> incidents = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();
    private final Map<EntityName, RoutedNode> passivating = new HashMap<>();
    private final Custody custody = new Custody();
    private Runnable groupListener = () -> {};
    private VirtualScheduler scheduler;
    private ShardingStats counters;
    private long changedNanos;
    private long rolloutEndNanos = Long.MAX_VALUE;

    /** Something that has happened to a node, an entity, a shard or the whole cluster. */
    record Incident(RarePath kind, @Nullable Object subject, long fromNanos, long toNanos) {}

    Ledger(Map<RarePath, Long> counts, @Nullable Consumer<String> log) {
        this.counts = counts;
        this.log = log;
    }

    void start(RoutedCluster cluster) {
        SimulatedCluster simulation = cluster.simulation();
        counters = cluster.counters();
        scheduler = simulation.scheduler();
        SimulatedStore store = simulation.store();
        store.setAppendListener((written, response) -> {
            CompletableFuture<?> unused = response.whenComplete((done, failure) -> {
                if (failure != null) {
                    written.forEach(row -> runsIn(row.payload()).forEach(this::onWriteFailed));
                }
            });
        });
        store.setFailedCommitListener(
                entity -> historyOf(entity).stepwiseWrite().ifPresent(this::onWriteFailed));
        store.addChangeListener((type, id, version, isErasure) -> {
            if (isErasure) {
                historyOf(new EntityName(type, id)).openErasure().ifPresent(this::onCommitted);
            } else {
                runsIn(store.dataOf(type + "|" + id).journal().get(version).payload())
                        .forEach(this::onEventCommitted);
            }
        });
        store.addJournalListener(persistenceId -> {
            var last = store.dataOf(persistenceId).journal().lastEntry();
            if (last != null && last.getValue().payload() instanceof StoredDeliveryState record) {
                onRecordCommitted(persistenceId, record);
            }
        });
    }

    private Stream<HandlerRun> runsIn(Object payload) {
        return ErasureEntries.eventsIn(payload).stream().map(stored -> runs.get(Custody.idIn(stored.event())));
    }

    /** An erasure can commit before it deletes anything. Until it has, a record holds the events of the new entity. */
    private void onRecordCommitted(String persistenceId, StoredDeliveryState record) {
        if (ErasureEntries.isErasure(record)) {
            String[] name = persistenceId.split("[|]", 2);
            historyOf(new EntityName(name[0], name[1])).openErasure().ifPresent(this::onCommitted);
        }
        runsIn(record).forEach(run -> {
            withheld.add(run);
            onCommitted(run);
        });
    }

    private void onEventCommitted(HandlerRun run) {
        if (!withheld.remove(run)) {
            onCommitted(run);
        }
    }

    /** Sets an action that runs when a write commits while a later request of its group has stored nothing. */
    void setGroupListener(Runnable listener) {
        groupListener = listener;
    }

    AccountHistory historyOf(EntityName account) {
        return histories.computeIfAbsent(account, first -> new AccountHistory(violations::add));
    }

    private void onWriteFailed(HandlerRun run) {
        run.hasUnclearWrite = true;
        historyOf(run.entry.recipient).onWriteFailed(run);
        note(() -> "the write of " + run + " fails");
    }

    private void onCommitted(HandlerRun run) {
        note(() -> "the store commits " + run);
        run.isCommitted = true;
        run.entry.effects++;
        historyOf(run.entry.recipient).onCommitted(run);
        countIf(!run.batch.isEmpty(), RarePath.BATCH_FROM_FIELDS_STORED);
        countIf(run.entry.work == Work.ERASE, RarePath.ERASURE);
        if (historyOf(run.entry.recipient).isFollowedByRunWithoutEvent(run)) {
            groupListener.run();
        }
    }

    /** An account that has stored nothing is erased without any change in the store. */
    void onErasureAcknowledged(HandlerRun run) {
        if (!run.isCommitted) {
            onCommitted(run);
        }
    }

    LedgerEntry add(Origin origin, EntityName recipient, Mode mode, Work work) {
        LedgerEntry entry = new LedgerEntry(entries.size(), origin, recipient, mode, work, now());
        entries.add(entry);
        entry.earlierTimeouts = timeouts();
        count(RarePath.REQUEST);
        countIf(mode == Mode.AWAIT && !origin.node().isStaying(), RarePath.AWAIT_DURING_LEAVE);
        note(() -> "sends " + entry);
        return entry;
    }

    HandlerRun onHandled(int id, Instance instance) {
        LedgerEntry entry = entries.get(id);
        RoutedNode node = instance.node;
        HandlerRun run = new HandlerRun(runs.size(), entry, instance, now());
        countIf(entry.mode == Mode.PIPE_RESULT && !node.isStaying(), RarePath.PIPE_FINISHED_DURING_LEAVE);
        countIf(node.leaveView().hasReached(NodeLeave.Phase.FINISHING), RarePath.HANDLED_WHILE_FINISHING);
        runs.add(run);
        entry.runs.add(run);
        entry.mayHaveTimedOut = timeouts() > entry.earlierTimeouts;
        instance.lastRunNanos = now();
        note(() -> node + " handles " + entry);
        return run;
    }

    private long timeouts() {
        return counters.expiredAsks.sum() + counters.lostAsks.sum();
    }

    /** Checks an attempt at a stored call. */
    void onServiceCalled(int id, String key) {
        LedgerEntry call = entries.get(id);
        note(() -> "the service gets " + call);
        count(call.callKey == null ? RarePath.STORED_CALL : RarePath.STORED_CALL_REPEATED);
        if (call.callKey == null ? !callKeys.add(key) : !call.callKey.equals(key)) {
            violations.add("A call has no stable key of its own: " + call);
        }
        if (!call.parentRun.isCommitted) {
            violations.add("A call was made before it was stored: " + call);
        }
        call.callKey = key;
    }

    void onOutcome(LedgerEntry entry, @Nullable Throwable thrown) {
        if (!entry.origin.node().isRunning()) {
            return;
        }
        Throwable failure = thrown instanceof CompletionException ? thrown.getCause() : thrown;
        note(() -> entry + (failure == null ? " is answered" : " fails with " + failure));
        entry.endedNanos = now();
        if (failure == null) {
            entry.isAnswered = true;
        } else if (failure instanceof EntityException typed) {
            entry.failure = typed;
        } else {
            violations.add("A failure has no outcome: " + entry + " got " + failure);
        }
    }

    Instance onActivate(EntityName entity, RoutedNode node) {
        note(() -> node + " activates " + entity.id() + " in shard " + node.shardOf(entity.type(), entity.id()));
        RoutedNode former = passivating.get(entity);
        if (former != null && former.hasLease()) {
            violations.add(
                    "An entity started during its onPassivate: " + entity.id() + " on " + node + " and " + former);
        }
        Instance instance = new Instance(node);
        Instance replaced = instances.put(entity, instance);
        if (replaced != null) {
            replaced.replacedNanos = now();
        }
        return instance;
    }

    void onRolloutEnded(RoutedNode node) {
        note(() -> "== the rollout ends on " + node);
        rolloutEndNanos = now();
    }

    long rolloutEndNanos() {
        return rolloutEndNanos;
    }

    void duringPassivation(EntityName entity, RoutedNode node, Runnable callback) {
        note(() -> node + " passivates " + entity.id());
        if (!node.hasLease()) {
            violations.add("onPassivate ran without a lease: " + entity.id() + " on " + node);
        }
        passivating.put(entity, node);
        try {
            callback.run();
        } finally {
            passivating.remove(entity, node);
        }
    }

    void onLongPassivation(RoutedNode node, Duration time) {
        record(RarePath.LONG_PASSIVATION, node, time);
    }

    /** Checks the outcome of a keyed ask that has been sent again. */
    void onRedeliveryEnded(LedgerEntry entry, @Nullable Throwable thrown) {
        Throwable failure = thrown instanceof CompletionException ? thrown.getCause() : thrown;
        boolean isErased = failure instanceof RequestForgotten
                && !entry.runs.isEmpty()
                && historyOf(entry.recipient).isErasedSince(entry.lastRun());
        countIf(isErased, RarePath.KEY_REFUSED_AFTER_ERASURE);
        if (failure == null
                ? entry.effects != 1
                : failure instanceof RequestRejected || (failure instanceof RequestForgotten && !isErased)) {
            violations.add("A redelivery was not recognized: " + entry + " got " + failure);
        }
    }

    void onLeaseExpired(RoutedNode node) {
        record(RarePath.LEASE_EXPIRY, node, Duration.ZERO);
    }

    @Override
    public void onMessage(RoutedNode from, RoutedNode to, Object message) {
        if (message instanceof StreamBatch batch) {
            custody.onSent(from, to, batch, now());
            note(() -> from + " to " + to + ": " + Custody.describe(batch));
        } else if (message instanceof ControlMessage) {
            note(() -> from + " to " + to + ": " + message);
        }
    }

    @Override
    public void onShardStopped(RoutedNode node, String typeName, int shard) {
        count(RarePath.SHARD_STOP);
        instances.forEach((entity, instance) -> instance.isShardStopped |= instance.node == node
                && entity.type().equals(typeName)
                && node.shardOf(typeName, entity.id()) == shard);
        note(() -> node + " has stopped " + typeName + shard + " in the phase "
                + node.leaveView().phase());
    }

    @Override
    public void onActorFailed(Throwable failure) {
        violations.add("An actor failed: " + failure + " at " + Arrays.toString(failure.getStackTrace()));
    }

    void record(RarePath kind, @Nullable Object subject, Duration time) {
        count(kind);
        changedNanos = now();
        note(() -> "== " + kind + (subject == null ? "" : " of " + subject) + (time.isZero() ? "" : " for " + time));
        incidents.add(new Incident(kind, subject, now(), now() + time.toNanos()));
    }

    /** Records an incident that is no change to the cluster, and so does not raise the load. */
    void record(RarePath kind, Object subject) {
        count(kind);
        incidents.add(new Incident(kind, subject, now(), now()));
    }

    /** Returns the incidents of a kind that overlap a period. */
    Stream<Incident> incidents(RarePath kind, long fromNanos, long toNanos) {
        return incidents.stream()
                .filter(incident ->
                        incident.kind() == kind && incident.toNanos() >= fromNanos && incident.fromNanos() <= toNanos);
    }

    boolean isAnyUnderWay(long fromNanos, long toNanos, RarePath... kinds) {
        return Stream.of(kinds)
                .anyMatch(kind -> incidents(kind, fromNanos, toNanos).findAny().isPresent());
    }

    void require(boolean holds, String violation, Object subject) {
        if (!holds) {
            violations.add(violation + ": " + subject);
        }
    }

    boolean hasChangedRecently() {
        return now() - changedNanos < RECENT_NANOS;
    }

    void count(RarePath path) {
        counts.merge(path, 1L, Long::sum);
    }

    void countIf(boolean hasRun, RarePath path) {
        if (hasRun) {
            count(path);
        }
    }

    void note(Supplier<String> text) {
        if (log != null) {
            log.accept(now() / 1_000_000 + " ms: " + text.get());
        }
    }

    List<LedgerEntry> entries() {
        return entries;
    }

    /** Returns the runs that commit together with one. No virtual time passes between them. */
    List<HandlerRun> groupOf(HandlerRun run) {
        boolean usesGroups = run.entry.recipient.type().equals(LedgerRelease.ACCOUNT)
                && LedgerRelease.of(run.instance.node).accounts().groupCommit();
        return usesGroups
                ? runs.stream()
                        .filter(other -> other.instance == run.instance && other.nanos == run.nanos)
                        .toList()
                : List.of(run);
    }

    List<HandlerRun> runs() {
        return runs;
    }

    List<String> violations() {
        return violations;
    }

    Custody custody() {
        return custody;
    }

    long now() {
        return scheduler.nanoTime();
    }
}
