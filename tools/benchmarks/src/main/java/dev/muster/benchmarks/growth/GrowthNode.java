package dev.muster.benchmarks.growth;

import dev.muster.benchmarks.process.Commands;
import dev.muster.benchmarks.process.Words;
import dev.muster.crdt.Element;
import dev.muster.crdt.MapHandle;
import dev.muster.crdt.SetHandle;
import dev.muster.runtime.Node;
import java.lang.management.ManagementFactory;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * A cluster of one node that fills values and empties them. It has the same number of elements for each size, in one large value or in ten
 * small ones, and tells the time for one.
 */
public final class GrowthNode {
    static final List<String> OPERATIONS = List.of(
            "set.values", "set.delete", "removeWins.size", "map.remove", "map.fields", "map.delete", "TreeSet.copy");

    private final Node node = Node.named("bench").start();
    private final SplittableRandom random = new SplittableRandom(1);
    private Words found = Words.none();

    private GrowthNode() {}

    /** Entry point of the child. */
    public static void main(String[] arguments) {
        int elements = Words.parse(arguments[0]).number("elements");
        Commands.serve(() -> {
            GrowthNode growth = new GrowthNode();
            return new Commands().on("measure", order -> growth.measure(order.number("size"), elements));
        });
    }

    private Words measure(int size, int elements) {
        found = Words.none();
        List<MapHandle> maps = IntStream.range(0, elements / size)
                .mapToObj(number -> node.maps().get("map " + number))
                .toList();

        List<SetHandle<Long>> sets = maps.stream()
                .map(map -> filled(map.sets().get("set", Element.longs()), size))
                .toList();
        time("set.values", sets, set -> require(size, set.values().size()));
        time("set.delete", sets, SetHandle::delete);

        sets = maps.stream()
                .map(map -> filled(map.sets().removeWins("field", Element.longs()), size))
                .toList();
        time("removeWins.size", sets, set -> require(size, set.size()));
        time("map.remove", maps, map -> map.remove("field"));

        maps.forEach(map -> random.longs(size)
                .forEach(name -> map.flags().get(Long.toHexString(name)).enable()));
        time("map.fields", maps, map -> require(size, map.fields().size()));
        time("map.delete", maps, MapHandle::delete);
        maps.forEach(map -> require(0, map.fields().size()));

        // A yardstick for what the caches of the processor make of linear work.
        List<TreeSet<Long>> plain = maps.stream()
                .map(map -> new TreeSet<>(random.longs(size).boxed().toList()))
                .toList();
        time("TreeSet.copy", plain, set -> require(size, new LinkedHashSet<>(set).size()));
        return found;
    }

    private SetHandle<Long> filled(SetHandle<Long> set, int size) {
        random.longs(size).forEach(set::add);
        return set;
    }

    private <T> void time(String name, List<T> values, Consumer<T> operation) {
        System.gc(); // so that all values lie in memory as they do after a while, whenever they were made
        long beginNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        values.forEach(operation);
        long nanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - beginNanos;
        found = found.with(name, nanos / 1e6 / values.size());
    }

    private static void require(int expected, int size) {
        if (size != expected) {
            throw new IllegalStateException("a value must have " + expected + " elements, had " + size);
        }
    }
}
