package dev.muster.benchmarks.micro;

import dev.muster.crdt.AWSet;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.cluster.ddata.ORSet;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/**
 * Measures merging a delta with one added element into a replicated set. The sets are immutable, so every merge starts
 * from the same set. The deltas vary, because otherwise all the data that a merge reads would be in the CPU cache.
 */
public class SetsBenchmark {
    private static final int DELTAS = 2048;

    /** Merges a delta into Muster's set. */
    @Benchmark
    public Shard.Joined musterJoinsDelta(MusterSet set) {
        return set.shard.join(set.deltas.get(set.next++ & (DELTAS - 1)));
    }

    /** Merges a delta into Pekko's {@code ORSet}. */
    @Benchmark
    public ORSet<String> pekkoJoinsDelta(PekkoSet set) {
        return set.set.mergeDelta(set.deltas.get(set.next++ & (DELTAS - 1)));
    }

    /** Returns a UUID, which is a typical set element. */
    private static String element(int number) {
        return UUID.nameUUIDFromBytes(Integer.toString(number).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    /** The JMH state for Muster: a shard that contains the set, and deltas that each add one element. */
    @State(Scope.Thread)
    public static class MusterSet {
        private static final Key KEY = new Key("set", Key.Type.SET);

        /** The initial size of the set. */
        @Param("1000")
        public int elements;

        private Shard shard = Shard.EMPTY;
        private List<Delta> deltas = List.of();
        private int next;

        /** Builds the set one element at a time and prepares the deltas. */
        @Setup
        public void fill() {
            for (int number = 0; number < elements; number++) {
                shard = shard.join(createAddDelta(number)).shard();
            }
            deltas = IntStream.range(elements, elements + DELTAS)
                    .mapToObj(this::createAddDelta)
                    .toList();
        }

        private Delta createAddDelta(int number) {
            return AWSet.in(shard, KEY).added(1, element(number).getBytes(StandardCharsets.UTF_8));
        }
    }

    /** The JMH state for Pekko: an {@code ORSet}, and deltas that each add one element. */
    @State(Scope.Thread)
    public static class PekkoSet {
        private static final UniqueAddress NODE =
                new UniqueAddress(new Address("pekko", "bench", "127.0.0.1", 7355), 1L);

        /** The initial size of the set. */
        @Param("1000")
        public int elements;

        private ORSet<String> set = ORSet.create();
        private List<ORSet.DeltaOp> deltas = List.of();
        private int next;

        /** Builds the set one element at a time and prepares the deltas. */
        @Setup
        public void fill() {
            for (int number = 0; number < elements; number++) {
                set = withElement(number).resetDelta();
            }
            deltas = IntStream.range(elements, elements + DELTAS)
                    .mapToObj(number -> withElement(number).delta().get())
                    .toList();
        }

        private ORSet<String> withElement(int number) {
            return set.add(NODE, element(number));
        }
    }
}
