package dev.muster.testkit.classpath;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Classes and resources that a forked JVM finds before those of the test's class path.
 *
 * @param jars where they are, in the order of the search
 * @param replaced classes of the test's class path whose jar or folder the JVM does without
 */
public record Overlay(List<Path> jars, List<Class<?>> replaced) {
    /** Changes nothing. */
    public static final Overlay NONE = new Overlay(List.of(), List.of());

    private static final List<String> KIT = List.of(ClassFiles.nameOf(Overlay.class));

    /** Copies the lists. */
    public Overlay {
        jars = List.copyOf(jars);
        replaced = List.copyOf(replaced);
    }

    /**
     * What lies at {@code places}. Each is a jar, a folder of jars, a folder of classes, or a folder of Java sources, which
     * are compiled, all such folders together and against the test's class path.
     *
     * @param cache the folder for what is made from them
     * @throws IllegalArgumentException if the sources do not compile; the message has the compiler's
     */
    public static Overlay of(List<Path> places, Path cache) throws IOException {
        Files.createDirectories(cache);
        List<Path> jars = new ArrayList<>();
        List<Path> sources = new ArrayList<>();
        for (Path place : places) {
            List<Path> content = filesIn(place);
            if (!Files.isDirectory(place)) {
                jars.add(place.toAbsolutePath());
            } else if (content.stream().anyMatch(file -> file.toString().endsWith(".java"))) {
                sources.add(place);
            } else if (content.stream().anyMatch(file -> isJarIn(place, file))) {
                content.stream()
                        .filter(file -> isJarIn(place, file))
                        .map(Path::toAbsolutePath)
                        .forEach(jars::add);
            } else {
                FolderJar.of(place, cache).ifPresent(jars::add);
            }
        }
        if (!sources.isEmpty()) {
            jars.add(0, new Sources(sources).compile(jars, cache));
        }
        return new Overlay(jars, List.of());
    }

    static List<Path> filesIn(Path place) throws IOException {
        try (Stream<Path> walk = Files.walk(place)) {
            return walk.filter(Files::isRegularFile).sorted().toList();
        }
    }

    private static boolean isJarIn(Path folder, Path file) {
        return folder.equals(file.getParent()) && file.toString().endsWith(".jar");
    }

    /** This, in the place of all that the test's class path has beside these classes. */
    public Overlay insteadOf(List<Class<?>> types) {
        return new Overlay(jars, types);
    }

    /** What is left of these entries of the test's class path. The kit's own stay in any case. */
    public List<Path> leave(List<Path> entries) throws IOException {
        List<String> names = replaced.stream().map(ClassFiles::nameOf).toList();
        List<Path> left = new ArrayList<>();
        for (Path entry : entries) {
            if (names.isEmpty() || !ClassFiles.hasAny(entry, names) || ClassFiles.hasAny(entry, KIT)) {
                left.add(entry);
            }
        }
        return left;
    }

    public Set<String> classNames() throws IOException {
        Set<String> names = new HashSet<>();
        for (Path jar : jars) {
            names.addAll(ClassFiles.in(jar));
        }
        return names;
    }

    /** Whether it holds a class of that name. */
    public boolean has(Class<?> type) throws IOException {
        return ClassFiles.hasAny(jars, List.of(ClassFiles.nameOf(type)));
    }
}
