package dev.muster.testkit;

import dev.muster.runtime.Profile;
import dev.muster.sharding.Entity;
import dev.muster.testkit.formation.Formation;
import dev.muster.testkit.network.DeclaredFaults;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one test cluster: the values of {@link ClusterTest} plus those specific to one run.
 *
 * @param release the release that nodes run unless the test chooses another
 * @param title the test's name in messages
 * @param faults the kinds of fault that the test declares
 * @param seed the seed of all random choices in the test
 * @param directory the directory for logs and data
 * @param schema the store of the nodes, or null if they use SQLite in the directory
 */
record ClusterSettings(
        int nodes,
        Formation formation,
        boolean autoStart,
        List<Class<? extends Entity<?>>> entities,
        Release release,
        Profile profile,
        Class<? extends NodeSetup> setup,
        List<String> jvmFlags,
        String title,
        DeclaredFaults faults,
        long seed,
        Path directory,
        @Nullable ClusterSchema schema) {
    private static final int MAX_NODES = 32;

    ClusterSettings {
        if (nodes < 1 || nodes > MAX_NODES) {
            throw new IllegalArgumentException("nodes of @ClusterTest must be 1 to " + MAX_NODES + ", was " + nodes);
        }
        entities = List.copyOf(entities);
        jvmFlags = List.copyOf(jvmFlags);
        entities.forEach(TestNodeFactory::requireNoArgConstructor);
        TestNodeFactory.requireNoArgConstructor(setup);
    }

    static ClusterSettings of(
            ClusterTest test,
            String title,
            DeclaredFaults faults,
            long seed,
            Path directory,
            @Nullable ClusterSchema schema) {
        return new ClusterSettings(
                test.nodes(),
                test.formation(),
                test.autoStart(),
                List.of(test.entities()),
                Release.of(Arrays.stream(test.release()).map(Path::of).toArray(Path[]::new)),
                test.profile(),
                test.setup(),
                List.of(test.jvmFlags()),
                title,
                faults,
                seed,
                directory,
                schema);
    }

    /** Returns a copy for another run of the test, with {@code suffix} appended to the title and the directory name. */
    ClusterSettings withSuffix(String suffix) {
        return new ClusterSettings(
                nodes,
                formation,
                autoStart,
                entities,
                release,
                profile,
                setup,
                jvmFlags,
                title + suffix,
                faults,
                seed,
                directory.resolveSibling(directory.getFileName() + suffix),
                schema == null ? null : ClusterSchema.newIn(schema.url()));
    }

    List<String> initialNodeNames() {
        return IntStream.rangeClosed(1, nodes).mapToObj(i -> "n" + i).toList();
    }

    /** Returns the directory of the journal, which all nodes share so that any node can take over any entity. */
    Path dataDirectory() {
        return directory.resolve("data");
    }
}
