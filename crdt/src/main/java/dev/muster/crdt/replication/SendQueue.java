package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.crdt.replication.ReplicationMessage.Deltas;
import dev.muster.crdt.replication.ReplicationMessage.ShardDelta;
import dev.muster.membership.retry.Backoff;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The data that this node has to send to one neighbor, until it is acknowledged.
 *
 * <p>Pending changes are sets of dots, and the data is read from the shard at send time. An unresponsive neighbor thus
 * costs only a few runs per shard, and a write that has been replaced in the meantime is not sent. Pending dots that do
 * not fit in one delta become a {@link ShardTransfer}, and later changes to that shard wait for it.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class SendQueue {
    private static final int WINDOW_MESSAGES = 8;
    private static final int MAX_BACKOFF_DOUBLINGS = 3;
    /** After a timeout, one message of this fraction of the usual size is sent, because it may be a duplicate. */
    private static final int PROBE_FRACTION = 8;

    private static final int MAX_OVERDUE_BATCHES = 64;

    /**
     * One shard's part of a batch.
     *
     * @param dots the pending dots, or the dots of the transfer, for which it was sent
     * @param context all dots that its delta covers
     */
    private record Part(
            int shard,
            CausalContext dots,
            CausalContext context,
            @Nullable ShardTransfer transfer) {}

    private record Batch(List<Part> parts, long bytes) {}

    private final Keyspace keyspace;
    private final ReplicationLimits limits;
    private final Backoff retransmitBackoff;
    private final Predicate<Key> isDurable;
    /** The dots that the neighbor is known to have observed, by shard. They only grow. */
    private final Map<Integer, CausalContext> seenByShard = new HashMap<>();

    private final TreeMap<Integer, CausalContext> pendingByShard = new TreeMap<>();
    private final NavigableSet<Integer> shardsToSweep = new TreeSet<>();
    private final Set<Integer> fetchedShards = new HashSet<>();
    private final TreeMap<Integer, ShardTransfer> transfers = new TreeMap<>();
    private final TreeMap<Long, Batch> inFlight = new TreeMap<>();
    /** The batches that have timed out. On a slow link their acknowledgments still arrive, and still count. */
    private final TreeMap<Long, Batch> overdue = new TreeMap<>();

    private boolean isNeighborJoining;
    private long inFlightBytes;
    private long lastBatchId;
    private int lastSentShard = -1;
    private long retransmitAtNanos;
    private long gapNanos;
    private long nextBatchNanos;
    private boolean skipsGap;
    /** The number of consecutive acknowledgment timeouts. */
    private int missedAcks;

    SendQueue(
            Keyspace keyspace,
            ReplicationLimits limits,
            long retransmitNanos,
            Predicate<Key> isDurable,
            long nowNanos) {
        this.nextBatchNanos = nowNanos;
        this.isDurable = isDurable;
        this.keyspace = keyspace;
        this.limits = limits;
        this.retransmitBackoff = Backoff.doubling(retransmitNanos, MAX_BACKOFF_DOUBLINGS);
    }

    /** Queues those of the dots that the neighbor is not known to have. */
    void addPending(int shard, CausalContext dots) {
        CausalContext missing = dots.subtract(seenDots(shard));
        if (!missing.isEmpty()) {
            pendingByShard.merge(shard, missing, CausalContext::union);
        }
    }

    /** Queues those of the dots that the neighbor neither has nor is about to receive. */
    void addUnlessInFlight(int shard, CausalContext dots) {
        addPending(shard, dots.subtract(inFlightDots(shard)));
    }

    /** Queues all that the neighbor lacks of a shard, because it has asked for it. */
    void addFetched(int shard, CausalContext dots) {
        fetchedShards.add(shard);
        addUnlessInFlight(shard, dots);
        skipGap();
    }

    /**
     * Notes whether the neighbor is joining. A sweep comes with all data of its shard, which such a neighbor is fetching
     * from one member, so it gets no sweep unless it asks. It fetches the dots that would have needed one later.
     */
    void setNeighborJoining(boolean isJoining) {
        isNeighborJoining = isJoining;
    }

    /** Queues a sweep of the shard, because the neighbor may hold writes that are dead here. */
    void addSweep(int shard) {
        shardsToSweep.add(shard);
    }

    /** Drops the shard's transfer. The neighbor fetches whatever it still lacks afterward. */
    void cancelTransfer(int shard) {
        ShardTransfer transfer = transfers.remove(shard);
        if (transfer != null) {
            removePending(shard, transfer.versionDots());
        }
    }

    /** Adds the dots to those that the neighbor is known to have observed. */
    void markSeen(int shard, CausalContext dots) {
        seenByShard.merge(shard, dots, (before, added) -> before.leq(added) ? added : before.union(added));
        removePending(shard, dots);
    }

    private void removePending(int shard, CausalContext dots) {
        pendingByShard.computeIfPresent(shard, (number, before) -> {
            CausalContext rest = before.subtract(dots);
            return rest.isEmpty() ? null : rest;
        });
    }

    CausalContext seenDots(int shard) {
        return seenByShard.getOrDefault(shard, CausalContext.EMPTY);
    }

    /** Returns the dots that the neighbor has observed together with all that they removed. */
    CausalContext heldDots(int shard) {
        ShardTransfer transfer = transfers.get(shard);
        return transfer == null ? seenDots(shard) : seenDots(shard).subtract(transfer.unsettledDots());
    }

    /** Returns whether the neighbor {@linkplain #heldDots holds} these dots of each shard. */
    boolean holds(List<CausalContext> dotsByShard) {
        for (int shard = 0; shard < dotsByShard.size(); shard++) {
            if (!dotsByShard.get(shard).leq(heldDots(shard))) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether each of the dots has been observed, sent or queued. */
    boolean willHave(int shard, CausalContext dots) {
        return dots.subtract(seenDots(shard))
                .subtract(inFlightDots(shard))
                .leq(pendingByShard.getOrDefault(shard, CausalContext.EMPTY));
    }

    boolean isTransferring(int shard) {
        return transfers.containsKey(shard) || shardsToSweep.contains(shard);
    }

    /** Returns whether everything has been sent and acknowledged. */
    boolean isEmpty() {
        return inFlight.isEmpty() && !hasWork();
    }

    private boolean hasWork() {
        return !pendingByShard.isEmpty() || !transfers.isEmpty() || !shardsToSweep.isEmpty();
    }

    /** Returns whether a batch has timed out, and the one that was sent since has not been acknowledged either. */
    boolean isStalled() {
        return missedAcks > 0 && !inFlight.isEmpty();
    }

    long inFlightBytes() {
        return inFlightBytes;
    }

    private CausalContext inFlightDots(int shard) {
        return inFlight.values().stream()
                .flatMap(batch -> batch.parts.stream())
                .filter(part -> part.shard == shard)
                .map(Part::context)
                .reduce(CausalContext.EMPTY, CausalContext::union);
    }

    /** Treats all batches in flight as lost if the oldest one has timed out. */
    void checkTimeout(long nowNanos) {
        if (inFlight.isEmpty() || nowNanos - retransmitAtNanos < 0) {
            return;
        }
        missedAcks++;
        transfers.values().forEach(ShardTransfer::onTimedOut);
        inFlight.values().stream()
                .flatMap(batch -> batch.parts.stream())
                .filter(part -> part.transfer == null)
                .forEach(part -> addPending(part.shard, part.dots));
        overdue.putAll(inFlight);
        while (overdue.size() > MAX_OVERDUE_BATCHES) {
            overdue.pollFirstEntry();
        }
        inFlight.clear();
        inFlightBytes = 0;
        assert isWindowConsistent() : describeWindow();
    }

    /** Handles an acknowledgment, and returns whether it has ended a stall. */
    boolean onAck(long nowNanos, long batchId) {
        boolean wasStalled = isStalled();
        // Later batches must not restart the timer, or they could postpone resending a lost one forever.
        boolean isOldest = !inFlight.isEmpty() && batchId <= inFlight.firstKey();
        Batch batch = inFlight.remove(batchId);
        if (batch != null) {
            inFlightBytes -= batch.bytes;
            missedAcks = 0;
            overdue.clear(); // They were lost, and would keep their transfers' versions in memory.
        } else {
            batch = overdue.remove(batchId);
        }
        if (batch != null) {
            batch.parts.forEach(this::onDelivered);
            retransmitAtNanos = isOldest ? nowNanos + retransmitBackoff.delayNanos(missedAcks + 1) : retransmitAtNanos;
        }
        assert isWindowConsistent() : describeWindow();
        return wasStalled && missedAcks == 0;
    }

    private void onDelivered(Part part) {
        markSeen(part.shard, part.context);
        if (part.transfer != null) {
            part.transfer.onAcknowledged(part.dots);
            if (part.transfer.isFinished()) {
                transfers.remove(part.shard, part.transfer);
            }
        }
    }

    /** Sets the least time between two batches of changes. */
    void setGap(long nanos) {
        gapNanos = nanos;
    }

    /** Lets the changes that are pending go at once. */
    void skipGap() {
        skipsGap |= !pendingByShard.isEmpty();
    }

    /** Returns how long the pending changes must wait for the end of the gap, or 0 during a repair. */
    long heldNanos(long nowNanos) {
        boolean isRepairing = !transfers.isEmpty() || !shardsToSweep.isEmpty();
        return isRepairing || skipsGap || pendingByShard.isEmpty() ? 0 : Math.max(0, nextBatchNanos - nowNanos);
    }

    /** Returns the batches that the window has room for. */
    List<Deltas> takeBatches(long nowNanos) {
        return missedAcks == 0
                ? takeBatches(nowNanos, (long) WINDOW_MESSAGES * limits.messageBytes())
                : takeBatches(nowNanos, 1, limits.messageBytes() / PROBE_FRACTION);
    }

    /** Returns the batches that a window of the given size has room for. */
    List<Deltas> takeBatches(long nowNanos, long windowBytes) {
        return takeBatches(nowNanos, windowBytes, limits.messageBytes());
    }

    private List<Deltas> takeBatches(long nowNanos, long windowBytes, int messageBytes) {
        List<Deltas> batches = new ArrayList<>();
        while (hasWork() && inFlightBytes < windowBytes) {
            BatchBuilder builder = new BatchBuilder(messageBytes);
            shardsInTurn().forEach(builder::addShard);
            if (builder.parts.isEmpty()) {
                break;
            }
            if (inFlight.isEmpty()) {
                retransmitAtNanos = nowNanos + retransmitBackoff.delayNanos(missedAcks + 1);
            }
            inFlight.put(++lastBatchId, new Batch(builder.parts, builder.bytes));
            inFlightBytes += builder.bytes;
            builder.deltas.sort(Comparator.comparingInt(ShardDelta::shard));
            batches.add(new Deltas(lastBatchId, builder.deltas));
        }
        if (!batches.isEmpty() && !hasWork()) { // A backlog continues as soon as the window has room.
            nextBatchNanos = nowNanos + gapNanos;
            skipsGap = false;
        }
        assert isWindowConsistent() : describeWindow();
        return batches;
    }

    /** Every batch counts at least one byte, and the overdue batches are older than those in flight. */
    private boolean isWindowConsistent() {
        return overdue.size() <= MAX_OVERDUE_BATCHES
                && (inFlight.isEmpty()
                        ? inFlightBytes == 0
                        : inFlightBytes >= inFlight.size() && overdue.ceilingKey(inFlight.firstKey()) == null);
    }

    private String describeWindow() {
        return inFlightBytes + " bytes in flight in " + inFlight.keySet() + ", overdue " + overdue.keySet();
    }

    /** Continues after the last shard of the previous batch, so that busy shards cannot starve the later ones. */
    private List<Integer> shardsInTurn() {
        NavigableSet<Integer> all = new TreeSet<>(pendingByShard.navigableKeySet());
        all.addAll(transfers.keySet());
        all.addAll(shardsToSweep);
        List<Integer> shards = new ArrayList<>(all.tailSet(lastSentShard, false));
        shards.addAll(all.headSet(lastSentShard, true));
        return shards;
    }

    private final class BatchBuilder {
        final List<Part> parts = new ArrayList<>();
        final List<ShardDelta> deltas = new ArrayList<>();
        final int maxBytes;
        long bytes;

        BatchBuilder(int maxBytes) {
            this.maxBytes = maxBytes;
        }

        void addShard(int shard) {
            if (bytes >= maxBytes) {
                return;
            }
            if (!transfers.containsKey(shard)) {
                addPendingOrStartTransfer(shard);
            }
            ShardTransfer transfer = transfers.get(shard);
            ShardTransfer.Step step = transfer == null ? null : transfer.nextStep(seenDots(shard), remainingBytes());
            if (step != null) {
                add(new Part(shard, step.dots(), step.delta().context(), transfer), step.delta(), step.cost());
            }
        }

        private void addPendingOrStartTransfer(int shard) {
            CausalContext pending = pendingByShard.getOrDefault(shard, CausalContext.EMPTY);
            pendingByShard.remove(shard);
            Shard version = keyspace.shard(shard);
            boolean mustSweep = shardsToSweep.remove(shard);
            boolean isFetched = fetchedShards.remove(shard);
            Delta delta = version.delta(pending, remainingBytes());
            CausalContext context = delta.context();
            if (!mustSweep && pending.leq(context)) {
                add(new Part(shard, pending, context, null), delta, delta.sizeBytes());
                return;
            }
            boolean needsSweep = mustSweep || !ShardTransfer.areRecordsComplete(version, pending);
            if (needsSweep && isNeighborJoining && !isFetched) {
                return;
            }
            ShardTransfer transfer = needsSweep
                    ? ShardTransfer.withSweep(
                            version, seenDots(shard), inFlightDots(shard), limits.contextRuns() / 2, isDurable)
                    : ShardTransfer.ofRecorded(version, pending);
            if (!transfer.isFinished()) {
                transfers.put(shard, transfer);
            }
        }

        private int remainingBytes() {
            return (int) (maxBytes - bytes);
        }

        private void add(Part part, Delta delta, long cost) {
            assert part.context.leq(keyspace.shard(part.shard).context())
                    : "sending " + part.context + " with only "
                            + keyspace.shard(part.shard).context();
            parts.add(part);
            deltas.add(new ShardDelta(part.shard, delta));
            bytes += Math.max(1, cost);
            lastSentShard = part.shard;
        }
    }
}
