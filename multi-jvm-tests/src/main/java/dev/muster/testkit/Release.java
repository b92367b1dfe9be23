package dev.muster.testkit;

import dev.muster.crdt.Counters;
import dev.muster.membership.Membership;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.testkit.classpath.Overlay;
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
    private static final List<Class<?>> MUSTER =
            List.of(Node.class, Entity.class, Membership.class, Counters.class, EventOffset.class);

    private static final Release PRESENT = new Release(List.of());
    /** Sources are compiled once in a run, not once in each test. */
    private static final Map<List<Path>, Overlay> OVERLAYS = new ConcurrentHashMap<>();

    private final List<Path> places;

    private Release(List<Path> places) {
        this.places = places;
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
        List<Path> places =
                Arrays.stream(classPath).map(Folders.module()::resolve).toList();
        places.stream().filter(place -> !Files.exists(place)).findFirst().ifPresent(missing -> {
            throw new IllegalArgumentException("a release must be a jar or a folder, but nothing is at " + missing);
        });
        return places.isEmpty() ? PRESENT : new Release(places);
    }

    /**
     * Its classes; compiles them when this is asked first.
     *
     * @throws IllegalArgumentException if they do not compile
     */
    Overlay classes() {
        return places.isEmpty() ? Overlay.NONE : OVERLAYS.computeIfAbsent(places, Release::find);
    }

    private static Overlay find(List<Path> places) {
        try {
            Overlay found = Overlay.of(places, ClusterRehearsal.CACHE);
            return found.has(Node.class) ? found.insteadOf(MUSTER) : found;
        } catch (IOException failure) {
            throw new UncheckedIOException("cannot read the release at " + places, failure);
        }
    }

    /** Those of these types that its nodes serve. */
    List<Class<? extends Entity<?>>> served(List<Class<? extends Entity<?>>> types) {
        List<Class<? extends Entity<?>>> own = types.stream().filter(this::has).toList();
        return own.isEmpty() ? types : own;
    }

    private boolean has(Class<?> type) {
        try {
            return classes().has(type);
        } catch (IOException failure) {
            throw new UncheckedIOException("cannot read " + this, failure);
        }
    }

    @Override
    public String toString() {
        return places.isEmpty()
                ? "the present release"
                : places.stream().map(Folders::relative).collect(Collectors.joining(", ", "release ", ""));
    }
}
