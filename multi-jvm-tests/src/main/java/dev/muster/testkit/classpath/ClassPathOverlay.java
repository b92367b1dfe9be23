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
 * Classes and resources that a forked JVM loads in preference to those on the test's class path.
 *
 * @param jars the jars that contain them, in search order
 * @param replaced classes whose jar or directory is removed from the test's class path
 */
public record ClassPathOverlay(List<Path> jars, List<Class<?>> replaced) {
    /** The overlay that leaves the class path unchanged. */
    public static final ClassPathOverlay NONE = new ClassPathOverlay(List.of(), List.of());

    private static final List<String> KIT_MARKER_CLASS = List.of(ClassFiles.resourceNameOf(ClassPathOverlay.class));

    public ClassPathOverlay {
        jars = List.copyOf(jars);
        replaced = List.copyOf(replaced);
    }

    /**
     * Builds an overlay from paths, each of which is a jar, a directory of jars, a directory of classes, or a directory
     * of Java sources. All sources are compiled together against the test's class path.
     *
     * @param cache the directory for the generated jars
     * @throws IllegalArgumentException if the sources do not compile; the message includes the compiler's output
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

    /** Returns a copy that replaces the class path entries that contain any of {@code types}. */
    public ClassPathOverlay replacing(List<Class<?>> types) {
        return new ClassPathOverlay(jars, types);
    }

    /** Returns the class path entries that this overlay does not replace. The kit's own entry is always kept. */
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

    public boolean containsClass(Class<?> type) throws IOException {
        return ClassFiles.containsAny(jars, List.of(ClassFiles.resourceNameOf(type)));
    }
}
