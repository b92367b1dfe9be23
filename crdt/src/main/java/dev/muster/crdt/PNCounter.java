package dev.muster.crdt;

import dev.muster.crdt.CounterContent.Marker;
import dev.muster.crdt.CounterContent.Reset;
import dev.muster.crdt.CounterContent.Takeover;
import dev.muster.crdt.CounterContent.Total;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.Write;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A counter that goes up and down: per replica the total of its additions, of which only that replica writes (Shapiro et al.
 * 2011, specification 7). A total replaces the one before by its dot, so it may fall, and one number does for both directions.
 * A counter to which nobody adds less than nothing is a G-Counter (specification 5). A view of one key of a shard.
 *
 * <p>A reset takes back what it has seen, and nothing else. To remove the totals would not do: one that grows at the same time
 * brings back all that it was before. So a reset remembers how far each replica had counted, and that much of a total no longer
 * counts.
 */
@Pure
public record PNCounter(Shard shard, DotStore writes) {
    /** The counter with this key. */
    public static PNCounter in(Shard shard, Key key) {
        return new PNCounter(shard, shard.key(key));
    }

    /** Whether these bytes are the content of a write to a counter. */
    public static boolean isContent(byte[] bytes) {
        try {
            CounterContent.decode(bytes);
            return true;
        } catch (MalformedFrameException malformed) {
            return false;
        }
    }

    /** The delta that sets the total of {@code replica}, which nobody else may write for. */
    public Delta totalled(long replica, long total) {
        DecodedWrites decoded = new DecodedWrites();
        DecodedWrites.ReplicaCount own = decoded.counts.get(replica);
        return own == null
                ? shard.written(
                        replica,
                        writes.key(),
                        decoded.newTotal(replica, total).encode(),
                        decoded.deletedTotalDot(replica))
                : shard.written(
                        replica,
                        writes.key(),
                        new Total(total, own.total.baseline(), own.total.takeovers()).encode(),
                        own.dots);
    }

    /** The delta by which {@code replica} takes back all that is counted here; empty if nothing is. */
    public Delta reset(long replica) {
        DecodedWrites decoded = new DecodedWrites();
        boolean isZero = decoded.counts.values().stream().allMatch(replicaCount -> replicaCount.value() == 0);
        return isZero
                ? Delta.EMPTY
                : shard.written(
                        replica,
                        writes.key(),
                        new Reset(decoded.observedMarkers()).encode(),
                        decoded.dotsOfResets(write -> true));
    }

    /**
     * The same, and the totals go. What is left, because there may be others under way, goes as soon as it may; see {@link
     * #settled}.
     */
    public Delta deleted(long replica) {
        DecodedWrites decoded = new DecodedWrites();
        return decoded.counts.isEmpty()
                ? Delta.EMPTY
                : shard.written(replica, writes.key(), new Reset(decoded.observedMarkers()).encode(), writes.dots());
    }

    /**
     * The delta by which {@code replica} takes over what replicas that have departed have written, so that nothing of them is left
     * and the value stays. Only one replica may do that, and only once nobody can learn more of theirs.
     */
    public Delta retired(long replica, CausalContext departed) {
        return shard.together(List.of(
                current -> in(current, writes.key()).retireTotals(replica, departed),
                current -> in(current, writes.key()).retireResets(replica, departed)));
    }

    private Delta retireTotals(long replica, CausalContext departed) {
        DecodedWrites decoded = new DecodedWrites();
        List<DecodedWrites.ReplicaCount> retiring = decoded.counts.values().stream()
                .filter(replicaCount -> replicaCount.replica != replica && replicaCount.dots.leq(departed))
                .toList();
        if (retiring.isEmpty()) {
            return Delta.EMPTY;
        }
        DecodedWrites.ReplicaCount own = decoded.counts.get(replica);
        Total previous = own == null ? decoded.newTotal(replica, 0) : own.total;
        long total = previous.total();
        List<Takeover> takeovers = new ArrayList<>(previous.takeovers());
        CausalContext replaced = own == null ? decoded.deletedTotalDot(replica) : own.dots;
        for (DecodedWrites.ReplicaCount replicaCount : retiring) {
            Total retiringTotal =
                    replicaCount.total.takeovers().isEmpty() ? replicaCount.total : replicaCount.withResetsApplied();
            total += retiringTotal.total() - retiringTotal.baseline().total();
            takeovers.add(new Takeover(
                    replicaCount.replica,
                    decoded.nextSequence(replica),
                    retiringTotal.baseline(),
                    replicaCount.toMarker()));
            replaced = replaced.union(replicaCount.dots);
        }
        return shard.written(
                replica, writes.key(), new Total(total, previous.baseline(), takeovers).encode(), replaced);
    }

    private Delta retireResets(long replica, CausalContext departed) {
        DecodedWrites decoded = new DecodedWrites();
        return decoded.dotsOfResets(write -> departed.contains(write.dot())).isEmpty()
                ? Delta.EMPTY
                : shard.written(
                        replica, writes.key(), new Reset(decoded.resets).encode(), decoded.dotsOfResets(write -> true));
    }

    /** Whether who writes this content has to drop some of it later; see {@link #settled}. */
    public static boolean isUnsettled(byte[] content) {
        return CounterContent.isUnsettled(content);
    }

    /** What all must have seen before {@code replica} may call {@link #settled}; empty if it has no reason to. */
    public CausalContext unsettled(long replica) {
        DecodedWrites decoded = new DecodedWrites();
        DecodedWrites.ReplicaCount own = decoded.counts.get(replica);
        CausalContext.Builder dots = new CausalContext.Builder();
        if (own != null) {
            own.total
                    .takeovers()
                    .forEach(takeover -> dots.add(replica, takeover.takeoverSequence(), takeover.takeoverSequence()));
        }
        CausalContext takeovers = dots.build();
        boolean hasReset =
                !decoded.dotsOfResets(write -> write.replica() == replica).isEmpty();
        return takeovers.isEmpty() && !hasReset ? takeovers : takeovers.union(decoded.dotsOfResets(write -> true));
    }

    /**
     * The delta by which {@code replica} drops what it has kept for the sake of writes that may have been under way: once all have
     * seen what is {@link #unsettled}, and this shard has all that they had written until then.
     */
    public Delta settled(long replica) {
        return shard.together(List.of(
                current -> in(current, writes.key()).compactTotal(replica),
                current -> in(current, writes.key()).compactResets(replica)));
    }

    private Delta compactTotal(long replica) {
        DecodedWrites.ReplicaCount own = new DecodedWrites().counts.get(replica);
        return own == null || own.total.takeovers().isEmpty()
                ? Delta.EMPTY
                : shard.written(replica, writes.key(), own.withResetsApplied().encode(), own.dots);
    }

    private Delta compactResets(long replica) {
        DecodedWrites decoded = new DecodedWrites();
        CausalContext own = decoded.dotsOfResets(write -> write.replica() == replica);
        SortedMap<Long, Marker> needed = new TreeMap<>(decoded.resets);
        needed.entrySet().removeIf(seen -> !decoded.isMarkerNeeded(seen.getKey(), seen.getValue()));
        if (own.isEmpty() || needed.equals(decoded.resets)) {
            return Delta.EMPTY;
        }
        return needed.isEmpty()
                ? shard.removed(replica, own)
                : shard.written(replica, writes.key(), new Reset(needed).encode(), own);
    }

    /** The sum of all that was added and not reset; beyond the range of a long it wraps around. */
    public long value() {
        long sum = 0;
        for (DecodedWrites.ReplicaCount replicaCount : new DecodedWrites().counts.values()) {
            sum += replicaCount.value();
        }
        return sum;
    }

    /** The total of one replica, with what was reset of it. */
    public long total(long replica) {
        DecodedWrites.ReplicaCount replicaCount = new DecodedWrites().counts.get(replica);
        return replicaCount == null ? 0 : replicaCount.total.total();
    }

    /** Whether nobody has added anything since it was deleted. */
    public boolean isEmpty() {
        return new DecodedWrites().counts.isEmpty();
    }

    /** The writes, decoded. */
    private final class DecodedWrites {
        final SortedMap<Long, ReplicaCount> counts = new TreeMap<>();
        /** By replica: the furthest that a reset has seen. */
        final SortedMap<Long, Marker> resets = new TreeMap<>();

        private final List<Write> resetWrites = new ArrayList<>();

        DecodedWrites() {
            writes.forEach(write -> {
                CounterContent content = CounterContent.decode(write.content());
                if (content instanceof Total total) {
                    ReplicaCount replicaCount =
                            new ReplicaCount(write.replica(), write.sequence(), total, CausalContext.of(write.dot()));
                    counts.merge(write.replica(), replicaCount, ReplicaCount::merge);
                } else if (content instanceof Reset reset) {
                    reset.observed().forEach((replica, marker) -> resets.merge(replica, marker, Marker::latest));
                    resetWrites.add(write);
                } else {
                    throw new AssertionError("Unhandled counter content " + content);
                }
            });
        }

        long nextSequence(long replica) {
            return shard.context().next(replica).sequence();
        }

        /** A first total. If there was another before, which was deleted, resets that have seen that have not seen this. */
        Total newTotal(long replica, long total) {
            return new Total(total, new Marker(nextSequence(replica), 0), List.of());
        }

        /** The last total before, if it was deleted: whoever gets the next one must not go on with that. */
        CausalContext deletedTotalDot(long replica) {
            Marker last = resets.get(replica);
            return last == null ? CausalContext.EMPTY : CausalContext.of(replica, last.sequence(), last.sequence());
        }

        /** What a reset made now has seen. */
        SortedMap<Long, Marker> observedMarkers() {
            SortedMap<Long, Marker> seen = new TreeMap<>(resets);
            counts.forEach((replica, replicaCount) -> {
                seen.merge(replica, replicaCount.toMarker(), Marker::latest);
                // Who has not heard of the takeover yet has to know what became of the other's own total.
                replicaCount
                        .total
                        .takeovers()
                        .forEach(takeover -> seen.merge(takeover.replica(), takeover.last(), Marker::latest));
            });
            return seen;
        }

        /** Whether a total could not be read without this mark. */
        boolean isMarkerNeeded(long replica, Marker marker) {
            ReplicaCount replicaCount = counts.get(replica);
            return (replicaCount != null
                            && marker.equals(replicaCount.applicableReset())
                            && !marker.equals(replicaCount.total.baseline()))
                    || counts.values().stream()
                            .flatMap(other -> other.total.takeovers().stream())
                            .anyMatch(takeover -> takeover.replica() == replica);
        }

        CausalContext dotsOfResets(Predicate<Write> filter) {
            CausalContext.Builder dots = new CausalContext.Builder();
            resetWrites.stream().filter(filter).forEach(write -> dots.add(write.dot()));
            return dots.build();
        }

        /** What one replica has counted. */
        final class ReplicaCount {
            final long replica;
            final long sequence;
            final Total total;

            /**
             * Of its writes. It has one in force, unless this node was cut off for so long that nobody remembers what replaced the one
             * it knows; that counts as replaced at once, and is removed later.
             */
            final CausalContext dots;

            ReplicaCount(long replica, long sequence, Total total, CausalContext dots) {
                this.replica = replica;
                this.sequence = sequence;
                this.total = total;
                this.dots = dots;
            }

            ReplicaCount merge(ReplicaCount other) {
                ReplicaCount latest = sequence > other.sequence ? this : other;
                return new ReplicaCount(replica, latest.sequence, latest.total, dots.union(other.dots));
            }

            Marker toMarker() {
                return new Marker(sequence, total.total());
            }

            /** What counts of the total. */
            long value() {
                Marker baseline = withResetsApplied().baseline();
                return sequence < baseline.sequence() ? 0 : total.total() - baseline.total();
            }

            /** The same total with all resets seen here in one mark. */
            Total withResetsApplied() {
                Marker reset = applicableReset();
                Marker baseline = reset == null ? total.baseline() : reset;
                long resetAmount = baseline.total();
                for (Takeover takeover : total.takeovers()) {
                    Marker seen = resets.get(takeover.replica());
                    boolean isTakeoverUnobserved = reset == null || reset.sequence() < takeover.takeoverSequence();
                    if (isTakeoverUnobserved
                            && seen != null
                            && seen.sequence() >= takeover.baseline().sequence()) {
                        // A reset may have seen more of it than was there to be taken over.
                        Marker capped = seen.sequence() > takeover.last().sequence() ? takeover.last() : seen;
                        resetAmount += capped.total() - takeover.baseline().total();
                    }
                }
                Marker settled = resetAmount == baseline.total() ? baseline : new Marker(sequence, resetAmount);
                return new Total(total.total(), settled, List.of());
            }

            /** The reset that has seen most of the total, if that is more than the total knows itself. */
            private @Nullable Marker applicableReset() {
                Marker reset = resets.get(replica);
                return reset != null && reset.sequence() >= total.baseline().sequence() ? reset : null;
            }
        }
    }
}
