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
 * Another node has added one element to a replicated set: what it takes to join that. The sets are values, so each join is into the same
 * one; the elements differ, or all that a join looks at would be in the processor's cache.
 */
public class SetsBenchmark {
    private static final int DELTAS = 2048;

    /** Muster's join. */
    @Benchmark
    public Shard.Joined musterJoinsDelta(MusterSet set) {
        return set.shard.join(set.deltas.get(set.next++ & (DELTAS - 1)));
    }

    /** Pekko's join. */
    @Benchmark
    public ORSet<String> pekkoJoinsDelta(PekkoSet set) {
        return set.set.mergeDelta(set.deltas.get(set.next++ & (DELTAS - 1)));
    }

    /** Elements are UUIDs, as applications have them. */
    private static String element(int number) {
        return UUID.nameUUIDFromBytes(Integer.toString(number).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    /** A set in its shard, and deltas of one more element. */
    @State(Scope.Thread)
    public static class MusterSet {
        private static final Key KEY = new Key("set", Key.Type.SET);

        /** How many there are before. */
        @Param("1000")
        public int elements;

        private Shard shard = Shard.EMPTY;
        private List<Delta> deltas = List.of();
        private int next;

        /** Adds them one by one. */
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

    /** The same in Pekko's way. */
    @State(Scope.Thread)
    public static class PekkoSet {
        private static final UniqueAddress NODE =
                new UniqueAddress(new Address("pekko", "bench", "127.0.0.1", 7355), 1L);

        /** How many there are before. */
        @Param("1000")
        public int elements;

        private ORSet<String> set = ORSet.create();
        private List<ORSet.DeltaOp> deltas = List.of();
        private int next;

        /** Adds them one by one. */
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
