package dev.muster.crdt.causal;

import dev.muster.membership.marker.Internal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * An immutable set of dots, which records the writes that a replica has observed. It is stored as intervals
 * (<em>runs</em>) of sequence numbers and can have gaps. A version vector would not suffice, because deltas can arrive
 * out of order, and a context that covers a dot whose write has not arrived would delete that write (Almeida et al.
 * 2018, section 7.2).
 *
 * <p>The representation is canonical: replicas are in ascending order, and each replica's runs are sorted, disjoint and
 * not adjacent. Equal sets are therefore equal objects.
 */
public final class CausalContext {
    private static final long[] NO_RUNS = {};

    /** The context that contains no dots. */
    public static final CausalContext EMPTY = new CausalContext(NO_RUNS, new long[0][]);

    /** The replica IDs in ascending order. */
    private final long[] replicas;

    /** The runs of each replica as a flat, non-empty array: first, last, first, last, and so on. */
    private final long[][] runs;

    private CausalContext(long[] replicas, long[][] runs) {
        this.replicas = replicas;
        this.runs = runs;
    }

    /**
     * Returns the context that contains one replica's dots from {@code first} to {@code last}, inclusive.
     *
     * @throws IllegalArgumentException unless {@code 1 <= first <= last}
     */
    @Internal
    public static CausalContext of(long replica, long first, long last) {
        if (first < 1 || last < first) {
            throw new IllegalArgumentException("interval must be 1 <= first <= last, was " + first + " to " + last);
        }
        return new CausalContext(new long[] {replica}, new long[][] {{first, last}});
    }

    /** Returns the context that contains only this dot. */
    @Internal
    public static CausalContext of(Dot dot) {
        return of(dot.replica(), dot.sequence(), dot.sequence());
    }

    /** Builds a context in linear time from dots and intervals that are added in any order. */
    public static final class Builder {
        private final SortedMap<Long, IntervalCollector> collected = new TreeMap<>();

        public Builder add(Dot dot) {
            return add(dot.replica(), dot.sequence(), dot.sequence());
        }

        /** Adds one replica's dots from {@code first} to {@code last}, inclusive. */
        public Builder add(long replica, long first, long last) {
            if (first < 1 || last < first) {
                throw new IllegalArgumentException("interval must be 1 <= first <= last, was " + first + " to " + last);
            }
            collected.computeIfAbsent(replica, r -> new IntervalCollector()).add(first, last);
            return this;
        }

        public Builder add(CausalContext context) {
            for (int index = 0; index < context.replicas.length; index++) {
                IntervalCollector collector =
                        collected.computeIfAbsent(context.replicas[index], r -> new IntervalCollector());
                long[] runs = context.runs[index];
                for (int i = 0; i < runs.length; i += 2) {
                    collector.add(runs[i], runs[i + 1]);
                }
            }
            return this;
        }

        public CausalContext build() {
            long[] replicas = new long[collected.size()];
            long[][] runs = new long[replicas.length][];
            int index = 0;
            for (var entry : collected.entrySet()) {
                replicas[index] = entry.getKey();
                runs[index++] = entry.getValue().toArray();
            }
            return new CausalContext(replicas, runs);
        }
    }

    /** Returns whether the context contains no dots. */
    public boolean isEmpty() {
        return replicas.length == 0;
    }

    /** Returns whether the context contains the dot. Takes time logarithmic in the number of gaps. */
    public boolean contains(Dot dot) {
        int index = Arrays.binarySearch(runsOf(dot.replica()), dot.sequence());
        // An exact match is an endpoint of a run. Otherwise, an odd insertion point lies inside a run.
        return index >= 0 || (-(index + 1) & 1) == 1;
    }

    /** Returns the dot for the replica's next write, which is above all of its dots in this context. */
    @Internal
    public Dot next(long replica) {
        return new Dot(replica, last(replica) + 1);
    }

    /** Returns the replica's highest sequence number in this context, or 0 if it has no dots here. */
    @Internal
    public long last(long replica) {
        long[] replicaRuns = runsOf(replica);
        return replicaRuns.length == 0 ? 0 : replicaRuns[replicaRuns.length - 1];
    }

    /** Returns the dots that are in either context. */
    public CausalContext union(CausalContext other) {
        if (isEmpty()) {
            return other;
        }
        return other.isEmpty() ? this : combine(other, CausalContext::unionRuns);
    }

    /** Returns the dots that are in this context but not in the other. */
    @Internal
    public CausalContext subtract(CausalContext other) {
        return isEmpty() || other.isEmpty() ? this : combine(other, CausalContext::subtractRuns);
    }

    /** Returns the dots that are in both contexts. */
    @Internal
    public CausalContext intersect(CausalContext other) {
        return subtract(subtract(other));
    }

    /** Returns whether this context is a subset of the other. */
    public boolean leq(CausalContext other) {
        for (int index = 0; index < replicas.length; index++) {
            long[] own = runs[index];
            long[] others = other.runsOf(replicas[index]);
            for (int i = 0; i < own.length; i += 2) {
                int at = indexOfFirstRunFrom(others, own[i]);
                if (at == others.length || others[at] > own[i] || others[at + 1] < own[i + 1]) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Returns this context without the dots of the given replicas. */
    @Internal
    public CausalContext without(Collection<Long> others) {
        return filterByReplica(replica -> !others.contains(replica));
    }

    /** Returns only the dots of the given replica. */
    @Internal
    public CausalContext by(long replicaId) {
        return filterByReplica(replica -> replica == replicaId);
    }

    private CausalContext filterByReplica(LongPredicate filter) {
        long[] ids = new long[replicas.length];
        long[][] replicaRuns = new long[ids.length][];
        int size = 0;
        for (int index = 0; index < replicas.length; index++) {
            if (filter.test(replicas[index])) {
                ids[size] = replicas[index];
                replicaRuns[size++] = runs[index];
            }
        }
        return fromArrays(ids, replicaRuns, size);
    }

    /** Returns this context with all gaps filled: the smallest version vector that contains it. */
    @Internal
    public CausalContext filled() {
        Builder filled = new Builder();
        for (long replica : replicas) {
            filled.add(replica, 1, last(replica));
        }
        return filled.build();
    }

    /** Returns the IDs of the replicas that have dots in this context, in ascending order. */
    @Internal
    public List<Long> replicas() {
        return Arrays.stream(replicas).boxed().toList();
    }

    /** Returns this context truncated to its first {@code maxRuns} runs. */
    @Internal
    public CausalContext head(int maxRuns) {
        if (runCount() <= maxRuns) {
            return this;
        }
        Builder head = new Builder();
        int[] left = {maxRuns};
        forEachRun((replica, first, last) -> {
            if (left[0]-- > 0) {
                head.add(replica, first, last);
            }
        });
        return head.build();
    }

    /** Returns at most {@code maxRuns} runs of this context: the last ones of each replica, in equal shares. */
    @Internal
    public CausalContext tail(int maxRuns) {
        if (runCount() <= maxRuns) {
            return this;
        }
        int length = 2 * Math.max(1, maxRuns / replicas.length);
        long[][] lastRuns = Arrays.stream(runs)
                .map(all -> Arrays.copyOfRange(all, Math.max(0, all.length - length), all.length))
                .toArray(long[][]::new);
        return new CausalContext(replicas, lastRuns).head(maxRuns);
    }

    /** Returns the dots of this context that do not sort after the given one. */
    @Internal
    public CausalContext upTo(Dot end) {
        return filterByReplica(replica -> replica < end.replica())
                .union(intersect(of(end.replica(), 1, end.sequence())));
    }

    /** Splits this context, in order, into parts of at most {@code maxRuns} runs. */
    @Internal
    public List<CausalContext> slices(int maxRuns) {
        List<Builder> parts = new ArrayList<>();
        int[] count = {0};
        forEachRun((replica, first, last) -> {
            if (count[0]++ % maxRuns == 0) {
                parts.add(new Builder());
            }
            parts.get(parts.size() - 1).add(replica, first, last);
        });
        return parts.stream().map(Builder::build).toList();
    }

    /** Passes each run to the visitor, ordered by replica and then by sequence number. */
    @Internal
    public void forEachRun(RunVisitor visitor) {
        for (int index = 0; index < replicas.length; index++) {
            long[] replicaRuns = runs[index];
            for (int i = 0; i < replicaRuns.length; i += 2) {
                visitor.run(replicas[index], replicaRuns[i], replicaRuns[i + 1]);
            }
        }
    }

    /** Returns the number of runs across all replicas, which determines the size of this object. */
    @Internal
    public int runCount() {
        int count = 0;
        for (long[] replicaRuns : runs) {
            count += replicaRuns.length / 2;
        }
        return count;
    }

    /**
     * Returns a 64-bit hash that is the same on every node. Varying the salt prevents two different contexts from
     * colliding repeatedly.
     */
    @Internal
    public long fingerprint(long salt) {
        long[] sum = {0};
        forEachRun((replica, first, last) -> sum[0] += Fingerprint.of(replica + salt, first, last));
        return sum[0];
    }

    private long[] runsOf(long replica) {
        int index = Arrays.binarySearch(replicas, replica);
        return index < 0 ? NO_RUNS : runs[index];
    }

    /** Applies the operator to the runs of each replica that occurs in either context. */
    private CausalContext combine(CausalContext other, RunOperator operator) {
        long[] ids = new long[replicas.length + other.replicas.length];
        long[][] results = new long[ids.length][];
        int size = 0;
        int l = 0;
        int r = 0;
        while (l < replicas.length || r < other.replicas.length) {
            boolean isLeft = r == other.replicas.length || (l < replicas.length && replicas[l] <= other.replicas[r]);
            boolean isRight = l == replicas.length || (r < other.replicas.length && other.replicas[r] <= replicas[l]);
            long id = isLeft ? replicas[l] : other.replicas[r];
            long[] result = operator.apply(isLeft ? runs[l++] : NO_RUNS, isRight ? other.runs[r++] : NO_RUNS);
            if (result.length > 0) {
                ids[size] = id;
                results[size++] = result;
            }
        }
        return fromArrays(ids, results, size);
    }

    private static CausalContext fromArrays(long[] replicas, long[][] runs, int size) {
        return size == 0 ? EMPTY : new CausalContext(Arrays.copyOf(replicas, size), Arrays.copyOf(runs, size));
    }

    private static long[] unionRuns(long[] left, long[] right) {
        if (left.length == 0 || right.length == 0) {
            return left.length == 0 ? right : left;
        }
        long[] result = new long[left.length + right.length];
        int size = 0;
        int l = 0;
        int r = 0;
        while (l < left.length || r < right.length) {
            boolean takeLeft = r >= right.length || (l < left.length && left[l] <= right[r]);
            long first = takeLeft ? left[l] : right[r];
            long last = takeLeft ? left[l + 1] : right[r + 1];
            if (takeLeft) {
                l += 2;
            } else {
                r += 2;
            }
            if (size > 0 && first <= result[size - 1] + 1) {
                result[size - 1] = Math.max(result[size - 1], last);
            } else {
                result[size++] = first;
                result[size++] = last;
            }
        }
        return Arrays.copyOf(result, size);
    }

    private static long[] subtractRuns(long[] replicaRuns, long[] subtrahend) {
        if (replicaRuns.length == 0 || subtrahend.length == 0) {
            return replicaRuns;
        }
        // Scan only the part of the subtrahend that overlaps the given runs, so that subtracting a large context from a
        // small one is cheap.
        int a = indexOfFirstRunFrom(subtrahend, replicaRuns[0]);
        long[] result = new long
                [replicaRuns.length + indexOfFirstRunFrom(subtrahend, replicaRuns[replicaRuns.length - 1]) - a + 2];
        int size = 0;
        for (int i = 0; i < replicaRuns.length; i += 2) {
            long first = replicaRuns[i];
            long last = replicaRuns[i + 1];
            while (a < subtrahend.length && subtrahend[a + 1] < first) {
                a += 2;
            }
            for (int k = a; k < subtrahend.length && subtrahend[k] <= last && first <= last; k += 2) {
                if (subtrahend[k] > first) {
                    result[size++] = first;
                    result[size++] = subtrahend[k] - 1;
                }
                first = subtrahend[k + 1] + 1;
            }
            if (first <= last) {
                result[size++] = first;
                result[size++] = last;
            }
        }
        return Arrays.copyOf(result, size);
    }

    /** Returns the array index of the first run that ends at or after the sequence number. */
    private static int indexOfFirstRunFrom(long[] runs, long sequence) {
        int index = Arrays.binarySearch(runs, sequence);
        return (index < 0 ? -(index + 1) : index) & ~1;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof CausalContext context
                && Arrays.equals(replicas, context.replicas)
                && Arrays.deepEquals(runs, context.runs);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(fingerprint(0));
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("{");
        forEachRun((replica, first, last) -> text.append(' ')
                .append(replica)
                .append(':')
                .append(first)
                .append("..")
                .append(last));
        return text.append(" }").toString();
    }

    /** A callback for {@link CausalContext#forEachRun}. */
    @FunctionalInterface
    public interface RunVisitor {
        /** Receives a run of one replica's dots, from {@code first} to {@code last} inclusive. */
        void run(long replica, long first, long last);
    }

    private interface RunOperator {
        long[] apply(long[] left, long[] right);
    }
}
