package dev.muster.crdt;

import dev.muster.crdt.CounterContent.Marker;
import dev.muster.crdt.CounterContent.Reset;
import dev.muster.crdt.CounterContent.Takeover;
import dev.muster.crdt.CounterContent.Total;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.Write;
import dev.muster.crdt.causal.WriteHistory;
import dev.muster.membership.marker.Internal;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An immutable view of a counter that supports increments and decrements (Shapiro et al. 2011, specification 7).
 *
 * <p>Each replica has a running total that only it writes. A new total supersedes the previous one by its dot rather
 * than by being larger, so a total may decrease and one number covers both directions. A counter that receives only
 * non-negative additions is a G-Counter (specification 5).
 *
 * <p>A reset undoes exactly the additions that it has observed. Removing the totals would not achieve this, because a
 * concurrently updated total would restore its entire previous amount. Instead, a reset records each replica's observed
 * total, and that amount is subtracted from the replica's later totals.
 *
 * @param shard the shard that contains the counter
 * @param writes the live writes of the counter's key
 */
@Pure
public record PNCounter(Shard shard, DotStore writes) {
    /** Returns a view of the counter that the shard holds under this key. */
    public static PNCounter in(Shard shard, Key key) {
        return new PNCounter(shard, shard.key(key));
    }

    /** Returns whether the bytes are valid content for a write to a counter. */
    @Internal
    public static boolean isContent(byte[] bytes) {
        try {
            CounterContent.decode(bytes);
            return true;
        } catch (MalformedFrameException malformed) {
            return false;
        }
    }

    /**
     * Returns the delta that sets the running total of {@code replica}. Only that replica may apply it as its own
     * write.
     */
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

    /**
     * Returns the delta with which {@code replica} undoes all additions in this view, or an empty delta if every
     * replica's contribution is already zero.
     */
    public Delta reset(long replica) {
        DecodedWrites decoded = new DecodedWrites();
        boolean isZero = decoded.counts.values().stream().allMatch(replicaCount -> replicaCount.value() == 0);
        return isZero
                ? Delta.EMPTY
                : shard.written(replica, writes.key(), encodeReset(decoded), decoded.dotsOfResets(write -> true));
    }

    /**
     * Returns the delta with which {@code replica} deletes the counter. It works like {@link #reset}, but also removes
     * the totals. The reset record stays while concurrent totals may be in flight, and is then removed by
     * {@link #settled}.
     */
    public Delta deleted(long replica) {
        DecodedWrites decoded = new DecodedWrites();
        return decoded.counts.isEmpty()
                ? Delta.EMPTY
                : shard.written(replica, writes.key(), encodeReset(decoded), writes.dots());
    }

    /** Returns whether the record of a reset or a deletion would be small enough for other nodes to read. */
    @Internal
    public boolean canReset() {
        return new DecodedWrites().observedMarkers().size() <= CounterContent.MAX_REPLICAS;
    }

    private byte[] encodeReset(DecodedWrites decoded) {
        SortedMap<Long, Marker> observed = decoded.observedMarkers();
        if (observed.size() > CounterContent.MAX_REPLICAS) {
            throw new IllegalStateException("the counter [" + writes.key().topLevelName()
                    + "] has records of more than "
                    + CounterContent.MAX_REPLICAS + " nodes, so another reset could not be replicated; pause its resets"
                    + " until those of departed nodes have been collected");
        }
        return new Reset(observed).encode();
    }

    /**
     * Returns the delta with which {@code replica} takes over the totals and resets of departed replicas, which removes
     * their writes without changing the value. Only one replica may do this, and only after no more writes of the
     * departed replicas can arrive.
     *
     * @param departed the dots of the departed replicas
     */
    @Internal
    public Delta retired(long replica, CausalContext departed) {
        return shard.together(List.of(
                current -> in(current, writes.key()).retireTotals(replica, departed),
                current -> in(current, writes.key()).retireResets(replica, departed)));
    }

    private Delta retireTotals(long replica, CausalContext departed) {
        DecodedWrites decoded = new DecodedWrites();
        DecodedWrites.ReplicaCount own = decoded.counts.get(replica);
        List<DecodedWrites.ReplicaCount> retiring = decoded.counts.values().stream()
                .filter(replicaCount -> replicaCount.replica != replica && replicaCount.dots.leq(departed))
                .limit(Math.max(
                        0,
                        CounterContent.MAX_REPLICAS
                                - (own == null ? 0 : own.total.takeovers().size())))
                .toList();
        if (retiring.isEmpty()) {
            return Delta.EMPTY;
        }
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
                        || decoded.resets.size() > CounterContent.MAX_REPLICAS
                ? Delta.EMPTY
                : shard.written(
                        replica, writes.key(), new Reset(decoded.resets).encode(), decoded.dotsOfResets(write -> true));
    }

    /**
     * Returns whether the content has reset or takeover metadata that its writer must garbage collect later with
     * {@link #settled}.
     */
    @Internal
    public static boolean isUnsettled(byte[] content) {
        return CounterContent.isUnsettled(content);
    }

    /** Returns whether the content is that of a reset or deletion, rather than of a total. */
    @Internal
    public static boolean isReset(byte[] content) {
        return CounterContent.isReset(content);
    }

    /**
     * Returns the replicas whose additions the reset with this content has observed, but may find no total of. The part
     * below the baseline of a total that was handed over may have been taken over before.
     */
    @Internal
    public List<Long> findReplicasMissedBy(byte[] content) {
        DecodedWrites decoded = new DecodedWrites();
        CausalContext observed = observedBy(content);
        return observed.replicas().stream()
                .filter(replica -> {
                    DecodedWrites.ReplicaCount count = decoded.counts.get(replica);
                    return count == null
                            ? !decoded.counts.isEmpty() && shard.context().last(replica) > 0
                            : count.total.baseline().sequence() > observed.last(replica)
                                    || count.total.baseline().total() != 0;
                })
                .toList();
    }

    /** Returns the dots of the totals that the reset with this content has observed. */
    @Internal
    public static CausalContext observedBy(byte[] content) {
        CausalContext.Builder dots = new CausalContext.Builder();
        if (CounterContent.decode(content) instanceof Reset reset) {
            reset.observed().forEach((replica, marker) -> dots.add(replica, marker.sequence(), marker.sequence()));
        }
        return dots.build();
    }

    /**
     * Returns the delta that adds the last total of a stopped replica, under that total's own dot. If an earlier total
     * was taken over or deleted, it becomes the baseline. No replica may take over totals of this counter concurrently.
     */
    @Internal
    public Delta handedOver(WriteHistory history) {
        Write last = history.last();
        DecodedWrites decoded = new DecodedWrites();
        DecodedWrites.ReplicaCount live = decoded.counts.get(last.replica());
        Write counted = live == null ? history.lastCounted(shard.context()) : null;
        long countedSequence = live != null ? live.sequence : counted != null ? counted.sequence() : 0;
        Total total = (Total) CounterContent.decode(last.content());
        Marker baseline = counted != null && countedSequence >= total.baseline().sequence()
                ? new Marker(countedSequence, ((Total) CounterContent.decode(counted.content())).total())
                : total.baseline();
        CausalContext replaced = history.earlierDots().union(live == null ? CausalContext.EMPTY : live.dots);
        List<Takeover> takeovers = new ArrayList<>();
        for (Takeover takeover : total.takeovers()) {
            DecodedWrites.ReplicaCount taken = decoded.counts.get(takeover.replica());
            if (takeover.takeoverSequence() <= countedSequence) {
                if (live != null) {
                    takeovers.add(takeover);
                }
            } else if (taken != null && taken.sequence == takeover.last().sequence()) {
                takeovers.add(takeover);
                replaced = replaced.union(taken.dots);
            } else {
                // The remaining members have taken over or deleted the same total, so it must not count here too.
                Marker reset = decoded.resets.get(last.replica());
                long resetAmount =
                        reset != null && reset.sequence() >= baseline.sequence() ? reset.total() : baseline.total();
                baseline = new Marker(
                        takeover.takeoverSequence(),
                        resetAmount
                                + takeover.last().total()
                                - takeover.baseline().total());
            }
        }
        return last.withContent(new Total(total.total(), baseline, takeovers).encode(), replaced);
    }

    /**
     * Returns the dots that all members must have observed before {@code replica} may call {@link #settled}. The result
     * is empty if the replica has no metadata to collect.
     */
    @Internal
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
     * Returns the delta with which {@code replica} garbage collects the reset and takeover metadata that it kept for
     * in-flight writes. Call this method only after all members have observed the writes of this view and this
     * shard contains everything that they had written by then.
     */
    @Internal
    public Delta settled(long replica) {
        return settled(replica, this);
    }

    /**
     * Like {@link #settled(long)}, if the members have observed only the {@link #unsettled} dots and the writes of an
     * earlier view. A marker that the earlier view needs stays, because a member may still have that view's totals.
     */
    @Internal
    public Delta settled(long replica, PNCounter earlier) {
        DecodedWrites confirmed = earlier.new DecodedWrites();
        return shard.together(List.of(
                current -> in(current, writes.key()).compactTotal(replica),
                current -> in(current, writes.key()).compactResets(replica, confirmed)));
    }

    /**
     * Returns the delta with which {@code replica} garbage collects only what was already obsolete in an earlier view,
     * which is all that it can do for a counter that is reset again and again. All members must have observed all
     * writes of that view, and this shard must contain everything that they had written by then.
     */
    @Internal
    public Delta settledAsOf(long replica, PNCounter earlier) {
        DecodedWrites confirmed = earlier.new DecodedWrites();
        return shard.together(List.of(
                current -> in(current, writes.key()).dropObservedTakeovers(replica, confirmed),
                current -> in(current, writes.key()).dropObsoleteMarkers(replica, confirmed)));
    }

    /** A takeover no longer affects the value on a node that has a reset which observed it. */
    private Delta dropObservedTakeovers(long replica, DecodedWrites confirmed) {
        DecodedWrites.ReplicaCount own = new DecodedWrites().counts.get(replica);
        Marker reset = confirmed.resets.get(replica);
        if (own == null
                || reset == null
                || reset.sequence() < own.total.baseline().sequence()) {
            return Delta.EMPTY;
        }
        List<Takeover> needed = own.total.takeovers().stream()
                .filter(takeover -> takeover.takeoverSequence() > reset.sequence())
                .toList();
        Total compacted = new Total(own.total.total(), own.total.baseline(), needed);
        return compacted.equals(own.total)
                ? Delta.EMPTY
                : shard.written(replica, writes.key(), compacted.encode(), own.dots);
    }

    /** Copies no marker from the resets of others, because a member that lacks such a reset would apply it early. */
    private Delta dropObsoleteMarkers(long replica, DecodedWrites confirmed) {
        DecodedWrites decoded = new DecodedWrites();
        SortedMap<Long, Marker> own = decoded.markersWrittenBy(replica);
        SortedMap<Long, Marker> needed = new TreeMap<>(own);
        needed.keySet()
                .removeIf(writer -> decoded.isMarkerObsolete(writer, confirmed)
                        && shard.context().contains(decoded.markedDot(writer)));
        return needed.equals(own)
                ? Delta.EMPTY
                : shard.written(
                        replica,
                        writes.key(),
                        new Reset(needed).encode(),
                        decoded.dotsOfResets(write -> write.replica() == replica));
    }

    private Delta compactTotal(long replica) {
        DecodedWrites.ReplicaCount own = new DecodedWrites().counts.get(replica);
        return own == null || own.total.takeovers().isEmpty()
                ? Delta.EMPTY
                : shard.written(replica, writes.key(), own.withResetsApplied().encode(), own.dots);
    }

    private Delta compactResets(long replica, DecodedWrites confirmed) {
        DecodedWrites decoded = new DecodedWrites();
        CausalContext ownDots = decoded.dotsOfResets(write -> write.replica() == replica);
        SortedMap<Long, Marker> own = decoded.markersWrittenBy(replica);
        SortedMap<Long, Marker> needed = new TreeMap<>(own);
        needed.keySet().removeIf(writer -> decoded.isMarkerObsolete(writer, confirmed));
        if (ownDots.isEmpty() || (!needed.isEmpty() && needed.equals(own))) {
            return Delta.EMPTY;
        }
        // A total that never arrived counts as seen from now on, so that it stays undone if it is handed over later.
        CausalContext.Builder replaced = new CausalContext.Builder().add(ownDots);
        for (long writer : own.keySet()) {
            Dot dot = decoded.markedDot(writer);
            if (!needed.containsKey(writer)
                    && writer != replica
                    && !shard.context().contains(dot)) {
                replaced.add(dot);
            }
        }
        return needed.isEmpty()
                ? shard.removed(replica, replaced.build())
                : shard.written(replica, writes.key(), new Reset(needed).encode(), replaced.build());
    }

    /** Returns the sum of all additions that have not been reset. It wraps around when it overflows a {@code long}. */
    public long value() {
        long sum = 0;
        for (DecodedWrites.ReplicaCount replicaCount : new DecodedWrites().counts.values()) {
            sum += replicaCount.value();
        }
        return sum;
    }

    /** Returns the running total of one replica, including any part that has been reset. */
    public long total(long replica) {
        DecodedWrites.ReplicaCount replicaCount = new DecodedWrites().counts.get(replica);
        return replicaCount == null ? 0 : replicaCount.total.total();
    }

    /** Returns whether the counter has no totals, because nothing was added since it was created or deleted. */
    public boolean isEmpty() {
        return new DecodedWrites().counts.isEmpty();
    }

    /** The counter's live writes, decoded into totals and resets. */
    private final class DecodedWrites {
        final SortedMap<Long, ReplicaCount> counts = new TreeMap<>();
        /** The latest marker that any reset has observed for each replica. */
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

        /**
         * Creates a replica's first total. Its baseline is the next write, so resets that observed an earlier, deleted
         * total do not apply to it.
         */
        Total newTotal(long replica, long total) {
            return new Total(total, new Marker(nextSequence(replica), 0), List.of());
        }

        /**
         * Returns the dot of the replica's deleted total, if there is one. The new total must replace that dot, so that
         * a receiver that missed the deletion does not keep the old total.
         */
        CausalContext deletedTotalDot(long replica) {
            Marker last = resets.get(replica);
            return last == null ? CausalContext.EMPTY : CausalContext.of(replica, last.sequence(), last.sequence());
        }

        /** Returns the marker of each replica that a reset made now would record. */
        SortedMap<Long, Marker> observedMarkers() {
            SortedMap<Long, Marker> seen = new TreeMap<>(resets);
            counts.forEach((replica, replicaCount) -> {
                seen.merge(replica, replicaCount.toMarker(), Marker::latest);
                // A node that has not received the takeover yet still holds the departed replica's total and must reset
                // that.
                replicaCount
                        .total
                        .takeovers()
                        .forEach(takeover -> seen.merge(takeover.replica(), takeover.last(), Marker::latest));
            });
            return seen;
        }

        /** Returns whether both views have the same latest marker for the replica, and neither needs it. */
        boolean isMarkerObsolete(long replica, DecodedWrites confirmed) {
            Marker marker = Objects.requireNonNull(resets.get(replica));
            return marker.equals(confirmed.resets.get(replica))
                    && !confirmed.isMarkerNeeded(replica, marker)
                    && !isMarkerNeeded(replica, marker);
        }

        /** Returns the dot of the replica's latest total that a reset has observed. */
        Dot markedDot(long replica) {
            return new Dot(replica, Objects.requireNonNull(resets.get(replica)).sequence());
        }

        /** Returns whether some total still depends on this reset marker for its value. */
        boolean isMarkerNeeded(long replica, Marker marker) {
            ReplicaCount replicaCount = counts.get(replica);
            return (replicaCount != null
                            && marker.equals(replicaCount.applicableReset())
                            && !marker.equals(replicaCount.total.baseline()))
                    || counts.values().stream()
                            .flatMap(other -> other.total.takeovers().stream())
                            .anyMatch(takeover -> takeover.replica() == replica);
        }

        SortedMap<Long, Marker> markersWrittenBy(long replica) {
            SortedMap<Long, Marker> markers = new TreeMap<>();
            for (Write write : resetWrites) {
                if (write.replica() == replica && CounterContent.decode(write.content()) instanceof Reset reset) {
                    reset.observed().forEach((writer, marker) -> markers.merge(writer, marker, Marker::latest));
                }
            }
            return markers;
        }

        CausalContext dotsOfResets(Predicate<Write> filter) {
            CausalContext.Builder dots = new CausalContext.Builder();
            resetWrites.stream().filter(filter).forEach(write -> dots.add(write.dot()));
            return dots.build();
        }

        /** One replica's contribution to the counter. */
        final class ReplicaCount {
            final long replica;
            final long sequence;
            final Total total;

            /**
             * The dots of the replica's live totals. Normally there is one. After a long partition an older total can
             * still be live here, because the record of its replacement was discarded; it is ignored at once and
             * removed later.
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

            /** Returns the part of the total that has not been reset. */
            long value() {
                Marker baseline = withResetsApplied().baseline();
                return sequence < baseline.sequence() ? 0 : total.total() - baseline.total();
            }

            /** Returns the same total with all observed resets folded into its baseline, and without takeovers. */
            Total withResetsApplied() {
                Marker reset = applicableReset();
                Marker baseline = reset == null ? total.baseline() : reset;
                long resetAmount = baseline.total();
                long settledSequence = baseline.sequence();
                for (Takeover takeover : total.takeovers()) {
                    Marker seen = resets.get(takeover.replica());
                    boolean isTakeoverUnobserved = reset == null || reset.sequence() < takeover.takeoverSequence();
                    if (isTakeoverUnobserved
                            && seen != null
                            && seen.sequence() >= takeover.baseline().sequence()) {
                        // The reset may have observed a later total than the one that was taken over.
                        Marker capped = seen.sequence() > takeover.last().sequence() ? takeover.last() : seen;
                        resetAmount += capped.total() - takeover.baseline().total();
                        // Not the total's own sequence, because a reset in flight may have seen any total since.
                        settledSequence = Math.max(settledSequence, takeover.takeoverSequence());
                    }
                }
                Marker settled = resetAmount == baseline.total() ? baseline : new Marker(settledSequence, resetAmount);
                return new Total(total.total(), settled, List.of());
            }

            /**
             * Returns the latest reset marker for this replica, or null if there is none or it predates the total's
             * baseline.
             */
            private @Nullable Marker applicableReset() {
                Marker reset = resets.get(replica);
                return reset != null && reset.sequence() >= total.baseline().sequence() ? reset : null;
            }
        }
    }
}
