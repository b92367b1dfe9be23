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
public record ClassPathOverlay(List<Path> jars, List<Class<?>> replaced) {
    /** Changes nothing. */
    public static final ClassPathOverlay NONE = new ClassPathOverlay(List.of(), List.of());

    private static final List<String> KIT_MARKER_CLASS = List.of(ClassFiles.resourceNameOf(ClassPathOverlay.class));

    /** Copies the lists. */
    public ClassPathOverlay {
        jars = List.copyOf(jars);
        replaced = List.copyOf(replaced);
    }

    /**
     * What lies at {@code paths}. Each is a jar, a folder of jars, a folder of classes, or a folder of Java sources, which
     * are compiled, all such folders together and against the test's class path.
     *
     * @param cache the folder for what is made from them
     * @throws IllegalArgumentException if the sources do not compile; the message has the compiler's
     */
    public static ClassPathOverlay of(List<Path> paths, Path cache) throws IOException {
        Files.createDirectories(cache);
        List<Path> jars = new ArrayList<>();
        List<Path> sources = new ArrayList<>();
        for (Path path : paths) {
            List<Path> content = listFiles(path);
            if (!Files.isDirectory(path)) {
                jars.add(path.toAbsolutePath());
            } else if (content.stream().anyMatch(file -> file.toString().endsWith(".java"))) {
                sources.add(path);
            } else if (content.stream().anyMatch(file -> isJarIn(path, file))) {
                content.stream()
                        .filter(file -> isJarIn(path, file))
                        .map(Path::toAbsolutePath)
                        .forEach(jars::add);
            } else {
                DirectoryJar.getOrCreate(path, cache).ifPresent(jars::add);
            }
        }
        if (!sources.isEmpty()) {
            jars.add(0, new SourceCompiler(sources).compile(jars, cache));
        }
        return new ClassPathOverlay(jars, List.of());
    }

    static List<Path> listFiles(Path path) throws IOException {
        try (Stream<Path> walk = Files.walk(path)) {
            return walk.filter(Files::isRegularFile).sorted().toList();
        }
    }

    private static boolean isJarIn(Path directory, Path file) {
        return directory.equals(file.getParent()) && file.toString().endsWith(".jar");
    }

    /** This, in the place of all that the test's class path has beside these classes. */
    public ClassPathOverlay replacing(List<Class<?>> types) {
        return new ClassPathOverlay(jars, types);
    }

    /** What is left of these entries of the test's class path. The kit's own stay in any case. */
    public List<Path> removeReplaced(List<Path> entries) throws IOException {
        List<String> names = replaced.stream().map(ClassFiles::resourceNameOf).toList();
        List<Path> remaining = new ArrayList<>();
        for (Path entry : entries) {
            if (names.isEmpty()
                    || !ClassFiles.containsAny(entry, names)
                    || ClassFiles.containsAny(entry, KIT_MARKER_CLASS)) {
                remaining.add(entry);
            }
        }
        return remaining;
    }

    public Set<String> classNames() throws IOException {
        Set<String> names = new HashSet<>();
        for (Path jar : jars) {
            names.addAll(ClassFiles.listClasses(jar));
        }
        return names;
    }

    /** Whether it holds a class of that name. */
    public boolean containsClass(Class<?> type) throws IOException {
        return ClassFiles.containsAny(jars, List.of(ClassFiles.resourceNameOf(type)));
    }
}
