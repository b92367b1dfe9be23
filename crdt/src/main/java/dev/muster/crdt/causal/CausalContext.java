package dev.muster.crdt.causal;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * The set of dots a replica has seen, as intervals with gaps; an immutable value. A maximum per replica would not do: deltas
 * may arrive with gaps, and a context that covers dots it has not received deletes them (Almeida et al. 2018, section 7.2).
 *
 * <p>Canonical: per replica, in ascending order, the intervals are sorted, disjoint and not adjacent, so equal sets are equal
 * values.
 */
public final class CausalContext {
    private static final long[] NO_RUNS = {};

    /** The context of a replica that has seen nothing. */
    public static final CausalContext EMPTY = new CausalContext(NO_RUNS, new long[0][]);

    /** Ascending. */
    private final long[] replicas;

    /** Per replica: first, last, first, last, ... never empty. */
    private final long[][] runs;

    private CausalContext(long[] replicas, long[][] runs) {
        this.replicas = replicas;
        this.runs = runs;
    }

    /** The context of one interval of one replica's dots, both ends included. */
    public static CausalContext of(long replica, long first, long last) {
        if (first < 1 || last < first) {
            throw new IllegalArgumentException("interval must be 1 <= first <= last, was " + first + " to " + last);
        }
        return new CausalContext(new long[] {replica}, new long[][] {{first, last}});
    }

    /** The context of one dot. */
    public static CausalContext of(Dot dot) {
        return of(dot.replica(), dot.sequence(), dot.sequence());
    }

    /** Collects dots and intervals, in any order, in linear time. */
    public static final class Builder {
        private final SortedMap<Long, IntervalCollector> collected = new TreeMap<>();

        /** Adds one dot. */
        public Builder add(Dot dot) {
            return add(dot.replica(), dot.sequence(), dot.sequence());
        }

        /** Adds one interval of one replica's dots, both ends included. */
        public Builder add(long replica, long first, long last) {
            if (first < 1 || last < first) {
                throw new IllegalArgumentException("interval must be 1 <= first <= last, was " + first + " to " + last);
            }
            collected.computeIfAbsent(replica, r -> new IntervalCollector()).add(first, last);
            return this;
        }

        /** Adds all dots of a context. */
        public Builder add(CausalContext context) {
            context.forEachRun(this::add);
            return this;
        }

        /** What was collected. */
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

    /** Whether no dot was seen. */
    public boolean isEmpty() {
        return replicas.length == 0;
    }

    /** Whether the dot was seen. Logarithmic in the number of gaps. */
    public boolean contains(Dot dot) {
        int index = Arrays.binarySearch(runsOf(dot.replica()), dot.sequence());
        // An exact hit is an end of an interval. Otherwise an odd insertion point lies inside one.
        return index >= 0 || (-(index + 1) & 1) == 1;
    }

    /** The dot the replica's next write gets: above all of its dots seen here. */
    public Dot next(long replica) {
        return new Dot(replica, last(replica) + 1);
    }

    /** The highest number of the replica's dots seen here; 0 if there is none. */
    public long last(long replica) {
        long[] replicaRuns = runsOf(replica);
        return replicaRuns.length == 0 ? 0 : replicaRuns[replicaRuns.length - 1];
    }

    /** All dots of either. */
    public CausalContext union(CausalContext other) {
        if (isEmpty()) {
            return other;
        }
        return other.isEmpty() ? this : combine(other, CausalContext::unionRuns);
    }

    /** The dots of this one that the other has not. */
    public CausalContext subtract(CausalContext other) {
        return isEmpty() || other.isEmpty() ? this : combine(other, CausalContext::subtractRuns);
    }

    /** The dots that both have. */
    public CausalContext intersect(CausalContext other) {
        return subtract(subtract(other));
    }

    /** Whether the other has seen every dot of this one. */
    public boolean leq(CausalContext other) {
        return subtract(other).isEmpty();
    }

    /** The dots of this one that none of these replicas wrote. */
    public CausalContext without(Collection<Long> others) {
        return filterByReplica(replica -> !others.contains(replica));
    }

    /** The dots of this one that this replica wrote. */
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

    /** For each replica all dots up to its last one here: the least version vector above this context. */
    public CausalContext filled() {
        Builder filled = new Builder();
        for (long replica : replicas) {
            filled.add(replica, 1, last(replica));
        }
        return filled.build();
    }

    /** The replicas whose dots it has, ascending. */
    public List<Long> replicas() {
        return Arrays.stream(replicas).boxed().toList();
    }

    /** The first intervals of this one, at most so many. */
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

    /** Calls the visitor with each interval, ordered by replica and then by number. */
    public void forEachRun(RunVisitor visitor) {
        for (int index = 0; index < replicas.length; index++) {
            long[] replicaRuns = runs[index];
            for (int i = 0; i < replicaRuns.length; i += 2) {
                visitor.run(replicas[index], replicaRuns[i], replicaRuns[i + 1]);
            }
        }
    }

    /** Number of intervals over all replicas: the size of this value. */
    public int runCount() {
        int count = 0;
        for (long[] replicaRuns : runs) {
            count += replicaRuns.length / 2;
        }
        return count;
    }

    /** A 64-bit hash, the same on every node. Another salt gives another hash, so that no two contexts are taken for equal twice. */
    public long fingerprint(long salt) {
        long[] sum = {0};
        forEachRun((replica, first, last) -> sum[0] += Fingerprint.of(replica + salt, first, last));
        return sum[0];
    }

    private long[] runsOf(long replica) {
        int index = Arrays.binarySearch(replicas, replica);
        return index < 0 ? NO_RUNS : runs[index];
    }

    /** Combines the intervals of two contexts replica by replica. */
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
        // Only what lies between the ends of the one is looked at, so a small one is cheap beside a large one.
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

    /** Where the first interval stands that does not end before this number. */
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

    /** Receives the intervals of a context. */
    @FunctionalInterface
    public interface RunVisitor {
        /** One interval of one replica's dots, both ends included. */
        void run(long replica, long first, long last);
    }

    private interface RunOperator {
        long[] apply(long[] left, long[] right);
    }
}
