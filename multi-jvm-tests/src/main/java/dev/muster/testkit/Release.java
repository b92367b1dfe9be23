package dev.muster.testkit;

import dev.muster.crdt.Counters;
import dev.muster.entities.foundation.observation.TurnObserver;
import dev.muster.membership.Membership;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.assembly.ShardingEngine;
import dev.muster.testkit.classpath.ClassPathOverlay;
import dev.muster.workflows.runner.RunnerEngine;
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
 * A release of the application under test, used to run nodes of different releases in one cluster. See
 * {@link ClusterTest#release} and {@link ClusterNode#restart(Release)}.
 *
 * <p>A node loads classes from its release first and from the test's class path otherwise, so a release can contain the
 * whole application or only the classes that differ. If the release contains any of the types in
 * {@link ClusterTest#entities}, its nodes host only those, and the remaining types count as added later. If it contains
 * Muster itself, its nodes do not use the test's copy of Muster.
 *
 * <p>Lambdas and other values that the test sends to a node are compiled against the test's class path. If one uses a
 * class, method or record component that the release lacks, the call fails, and
 * {@link dev.muster.testkit.process.RemoteCallException#remoteType} names a {@link LinkageError}.
 */
public final class Release {
    /** One class from each Muster module that a node uses. */
    private static final List<Class<?>> MUSTER_MODULE_MARKERS = List.of(
            Node.class,
            Entity.class,
            TurnObserver.class,
            RunnerEngine.class,
            ShardingEngine.class,
            Membership.class,
            Counters.class,
            EventOffset.class);

    private static final Release PRESENT = new Release(List.of());
    /** Caches overlays so that sources are compiled once per JVM instead of once per test. */
    private static final Map<List<Path>, ClassPathOverlay> OVERLAYS = new ConcurrentHashMap<>();

    private final List<Path> paths;

    private Release(List<Path> paths) {
        this.paths = paths;
    }

    /** Returns the current release, which is the code that the test was built with. */
    public static Release present() {
        return PRESENT;
    }

    /**
     * Returns the release at the given paths. Each path is a jar, a directory of jars, a directory of classes, or a
     * directory of Java sources. Sources are compiled against the test's class path and need not be laid out by
     * package. Compiled sources take precedence, followed by the other paths in the given order.
     *
     * @param classPath absolute paths, or paths relative to the module directory; if there are none, the result is
     *     {@link #present}
     * @throws IllegalArgumentException if a path does not exist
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
     * Returns the release's classes, compiling its sources on first use.
     *
     * @throws IllegalArgumentException if the sources do not compile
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

    /** Returns those of {@code types} that the release contains, or all of them if it contains none. */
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
