package dev.muster.testkit;

import dev.muster.crdt.Counters;
import dev.muster.membership.Membership;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.testkit.classpath.ClassPathOverlay;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * A release of the application under test, so that nodes of several releases serve in one cluster: {@link ClusterTest#release}
 * and {@link ClusterNode#restart(Release)}.
 *
 * <p>Nodes of a release find its classes before those of the test's class path, and all that it lacks there. So the release
 * may hold the whole application, or only the classes that differ. If it has any of the entity types that
 * {@link ClusterTest#entities} names, its nodes serve only those that it has: the others are new since. If it brings Muster
 * itself, its nodes run without the Muster of the test.
 *
 * <p>What a test sends to nodes of any release, such as a lambda, was compiled against the test's class path. Where it
 * uses a class, a method or a component that the release has not, it fails with a {@link LinkageError} as
 * {@link dev.muster.testkit.process.RemoteCallException#remoteType}.
 */
public final class Release {
    /** A class of each module that nodes consist of. */
    private static final List<Class<?>> MUSTER_MODULE_MARKERS =
            List.of(Node.class, Entity.class, Membership.class, Counters.class, EventOffset.class);

    private static final Release PRESENT = new Release(List.of());
    /** Sources are compiled once in a run, not once in each test. */
    private static final Map<List<Path>, ClassPathOverlay> OVERLAYS = new ConcurrentHashMap<>();

    private final List<Path> paths;

    private Release(List<Path> paths) {
        this.paths = paths;
    }

    /** What the test itself was built with. */
    public static Release present() {
        return PRESENT;
    }

    /**
     * The release that lies there. Each path is a jar, a folder of jars, a folder of classes, or a folder of Java sources;
     * sources are compiled against the test's class path, and may lie anywhere in the folder, whatever their packages. What
     * comes first is found first.
     *
     * @param classPath seen from the module's folder, unless absolute
     * @throws IllegalArgumentException if nothing is there
     */
    public static Release of(Path... classPath) {
        List<Path> paths = Arrays.stream(classPath)
                .map(TestDirectories.moduleDirectory()::resolve)
                .toList();
        paths.stream().filter(path -> !Files.exists(path)).findFirst().ifPresent(missing -> {
            throw new IllegalArgumentException("a release must be a jar or a directory, but nothing is at " + missing);
        });
        return paths.isEmpty() ? PRESENT : new Release(paths);
    }

    /**
     * Its classes; compiles them when this is asked first.
     *
     * @throws IllegalArgumentException if they do not compile
     */
    ClassPathOverlay overlay() {
        return paths.isEmpty() ? ClassPathOverlay.NONE : OVERLAYS.computeIfAbsent(paths, Release::buildOverlay);
    }

    private static ClassPathOverlay buildOverlay(List<Path> paths) {
        try {
            ClassPathOverlay found = ClassPathOverlay.of(paths, ClusterWarmup.CACHE_DIRECTORY);
            return found.containsClass(Node.class) ? found.replacing(MUSTER_MODULE_MARKERS) : found;
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to read the release at " + paths, failure);
        }
    }

    /** Those of these types that its nodes serve. */
    List<Class<? extends Entity<?>>> hostedEntityTypes(List<Class<? extends Entity<?>>> types) {
        List<Class<? extends Entity<?>>> contained =
                types.stream().filter(this::containsClass).toList();
        return contained.isEmpty() ? types : contained;
    }

    private boolean containsClass(Class<?> type) {
        try {
            return overlay().containsClass(type);
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to read " + this, failure);
        }
    }

    @Override
    public String toString() {
        return paths.isEmpty()
                ? "the present release"
                : paths.stream()
                        .map(TestDirectories::relativeToModule)
                        .collect(Collectors.joining(", ", "release ", ""));
    }
}
