package dev.muster.testkit;

import dev.muster.sharding.Entity;
import dev.muster.testkit.network.DeclaredFaults;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * What a cluster is started with: the content of {@link ClusterTest}, and what is particular to one test.
 *
 * @param release with which nodes start, unless the test names another
 * @param title what the test is called in messages
 * @param faults what the test declares
 * @param seed of all chance in the test
 * @param directory for logs and data
 */
record ClusterSettings(
        int nodes,
        Formation formation,
        List<Class<? extends Entity<?>>> entities,
        Release release,
        Class<? extends NodeSetup> setup,
        List<String> jvmFlags,
        String title,
        DeclaredFaults faults,
        long seed,
        Path directory) {
    private static final int MAX_NODES = 16;

    ClusterSettings {
        if (nodes < 1 || nodes > MAX_NODES) {
            throw new IllegalArgumentException("nodes of @ClusterTest must be 1 to " + MAX_NODES + ", was " + nodes);
        }
        entities = List.copyOf(entities);
        jvmFlags = List.copyOf(jvmFlags);
        entities.forEach(TestNodeFactory::requireNoArgConstructor);
        TestNodeFactory.requireNoArgConstructor(setup);
    }

    static ClusterSettings of(ClusterTest test, String title, DeclaredFaults faults, long seed, Path directory) {
        return new ClusterSettings(
                test.nodes(),
                test.formation(),
                List.of(test.entities()),
                Release.of(Arrays.stream(test.release()).map(Path::of).toArray(Path[]::new)),
                test.setup(),
                List.of(test.jvmFlags()),
                title,
                faults,
                seed,
                directory);
    }

    /** The same for another run of the test, with {@code suffix} behind its title and its folder's name. */
    ClusterSettings withSuffix(String suffix) {
        return new ClusterSettings(
                nodes,
                formation,
                entities,
                release,
                setup,
                jvmFlags,
                title + suffix,
                faults,
                seed,
                directory.resolveSibling(directory.getFileName() + suffix));
    }

    /** The names of the nodes that start before the test. */
    List<String> initialNodeNames() {
        return IntStream.rangeClosed(1, nodes).mapToObj(i -> "n" + i).toList();
    }

    /** Where all nodes write: one journal for all, so that any node can take over any entity. */
    Path dataDirectory() {
        return directory.resolve("data");
    }
}
