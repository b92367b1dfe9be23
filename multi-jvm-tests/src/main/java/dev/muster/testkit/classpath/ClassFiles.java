package dev.muster.testkit.classpath;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** Looks up classes in class path entries by resource name, such as {@code java/lang/Object.class}. */
public final class ClassFiles {
    private static final String SUFFIX = ".class";

    private ClassFiles() {}

    public static String resourceNameOf(Class<?> type) {
        return type.getName().replace('.', '/') + SUFFIX;
    }

    static Set<String> listClasses(Path jar) throws IOException {
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            return zip.stream()
                    .map(ZipEntry::getName)
                    .filter(name -> name.endsWith(SUFFIX))
                    .collect(Collectors.toSet());
        }
    }

    /** Returns whether any of the jars or directories contains any of the named classes. */
    public static boolean containsAny(Collection<Path> entries, Collection<String> names) throws IOException {
        for (Path entry : entries) {
            if (containsAny(entry, names)) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the jar or directory contains any of the named classes. A missing entry contains none. */
    static boolean containsAny(Path entry, Collection<String> names) throws IOException {
        File file = entry.toFile();
        if (!file.isFile()) {
            return names.stream().anyMatch(name -> Files.exists(entry.resolve(name)));
        }
        try (ZipFile zip = new ZipFile(file)) {
            return names.stream().anyMatch(name -> zip.getEntry(name) != null);
        }
    }
}
