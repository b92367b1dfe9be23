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

/** Looks for classes in one entry of a class path, by names such as {@code java/lang/Object.class}. */
public final class ClassFiles {
    private static final String SUFFIX = ".class";

    private ClassFiles() {}

    public static String resourceNameOf(Class<?> type) {
        return type.getName().replace('.', '/') + SUFFIX;
    }

    /** The names of all classes in a jar. */
    static Set<String> listClasses(Path jar) throws IOException {
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            return zip.stream()
                    .map(ZipEntry::getName)
                    .filter(name -> name.endsWith(SUFFIX))
                    .collect(Collectors.toSet());
        }
    }

    /** Whether one of these jars and folders has one of these classes. */
    public static boolean containsAny(Collection<Path> entries, Collection<String> names) throws IOException {
        for (Path entry : entries) {
            if (containsAny(entry, names)) {
                return true;
            }
        }
        return false;
    }

    /** Whether a jar or folder has one of these; what does not exist has none. */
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
