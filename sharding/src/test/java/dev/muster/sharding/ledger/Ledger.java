package dev.muster.sharding.ledger;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.RequestForgotten;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.cluster.handoff.NodeLeave;
import dev.muster.sharding.cluster.routing.ControlMessage;
import dev.muster.sharding.cluster.transport.StreamBatch;
import dev.muster.sharding.ledger.LedgerEntry.Mode;
import dev.muster.sharding.ledger.LedgerEntry.Origin;
import dev.muster.sharding.ledger.LedgerEntry.Work;
import dev.muster.sharding.testkit.simulation.RoutedCluster;
import dev.muster.sharding.testkit.simulation.RoutedNode;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.VirtualScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
    private final List<Incident> incidents = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();
    private final Map<EntityName, RoutedNode> passivating = new HashMap<>();
    private final Custody custody = new Custody();
    private VirtualScheduler scheduler;
    private int handlerRuns;
    private long changedNanos;
    private long rolloutEndNanos = Long.MAX_VALUE;

    /** Something that has happened to a node, an entity, a shard or the whole cluster. */
    record Incident(RarePath kind, @Nullable Object subject, long fromNanos, long toNanos) {}

    Ledger(Map<RarePath, Long> counts, @Nullable Consumer<String> log) {
        this.counts = counts;
        this.log = log;
    }

    void start(SimulatedCluster simulation) {
        scheduler = simulation.scheduler();
        simulation.store().setAppendListener((written, response) -> {
            CompletableFuture<?> unused = response.whenComplete((done, failure) -> {
                if (failure != null) {
                    written.forEach(row -> entryOf(row.payload()).ifPresent(this::onWriteFailed));
                }
            });
        });
        simulation
                .store()
                .addChangeListener((type, id, version, isErasure) -> entryOf(simulation
                                .store()
                                .dataOf(type + "|" + id)
                                .journal()
                                .get(version)
                                .payload())
                        .orElseThrow()
                        .effects++);
    }

    private Optional<LedgerEntry> entryOf(Object payload) {
        return payload instanceof StoredEvent stored
                ? Optional.of(entries.get(Custody.idIn(stored.event())))
                : Optional.empty();
    }

    private void onWriteFailed(LedgerEntry entry) {
        entry.hasUnclearWrite = true;
        note(() -> "the write of " + entry + " fails");
    }

    LedgerEntry add(Origin origin, EntityName recipient, Mode mode, Work work) {
        LedgerEntry entry = new LedgerEntry(entries.size(), origin, recipient, mode, work, now());
        entries.add(entry);
        count(RarePath.REQUEST);
        countIf(mode == Mode.AWAIT && !origin.node().isStaying(), RarePath.AWAIT_DURING_LEAVE);
        note(() -> "sends " + entry);
        return entry;
    }

    LedgerEntry onHandled(int id, RoutedNode node) {
        LedgerEntry entry = entries.get(id);
        countIf(entry.work == Work.DEFER && entry.runs > 0 && entry.handledOn != node, RarePath.DEFERRED_ASK_FOLLOWED);
        countIf(entry.isPipeResult() && !node.isStaying(), RarePath.PIPE_FINISHED_DURING_LEAVE);
        countIf(node.leaveView().hasReached(NodeLeave.Phase.FINISHING), RarePath.HANDLED_WHILE_FINISHING);
        entry.runs++;
        entry.runNanos.add(now());
        entry.position = ++handlerRuns;
        entry.handledNanos = now();
        entry.handledOn = node;
        note(() -> node + " handles " + entry);
        return entry;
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

    void onActivate(EntityName entity, RoutedNode node) {
        note(() -> node + " activates " + entity.id() + " in shard " + node.shardOf(entity.type(), entity.id()));
        RoutedNode former = passivating.get(entity);
        if (former != null && former.hasLease()) {
            violations.add(
                    "An entity started during its onPassivate: " + entity.id() + " on " + node + " and " + former);
        }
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

    /** Returns whether an entry's previous run ended a group whose write has failed, so that it has to run again. */
    boolean repeatsTailOfFailedGroup(LedgerEntry entry) {
        return entry.runs > 1
                && entries.stream()
                        .anyMatch(member -> member != entry
                                && member.recipient.equals(entry.recipient)
                                && member.runNanos.contains(entry.runNanos.get(entry.runs - 2))
                                && (member.hasUnclearWrite || member.runs > 1));
    }

    void onReceiverFailed(EntityName receiver) {
        count(RarePath.FAILING_RECEIVER);
        incidents.add(new Incident(RarePath.FAILING_RECEIVER, receiver, now(), now()));
    }

    /** Checks the outcome of a keyed ask that has been sent again. */
    void onRedeliveryEnded(LedgerEntry entry, @Nullable Throwable thrown) {
        Throwable failure = thrown instanceof CompletionException ? thrown.getCause() : thrown;
        if (failure == null
                ? entry.effects != 1
                : failure instanceof RequestRejected || failure instanceof RequestForgotten) {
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

    /** Returns the incidents of a kind that overlap a period. */
    Stream<Incident> incidents(RarePath kind, long fromNanos, long toNanos) {
        return incidents.stream()
                .filter(incident ->
                        incident.kind() == kind && incident.toNanos() >= fromNanos && incident.fromNanos() <= toNanos);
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
