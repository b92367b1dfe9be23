package dev.muster.testkit.classpath;

import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * A test's class path, split into jars and directories. Each part keeps its original order.
 *
 * @param jars the jars
 * @param directories the directories, or the jars into which they were packed
 */
public record ClassPath(List<Path> jars, List<Path> directories) {
    /** Returns the class path of this JVM, without entries that do not exist. */
    public static ClassPath ofThisJvm() {
        List<Path> entries = Arrays.stream(rawClassPath().split(File.pathSeparator))
                .filter(entry -> !entry.isEmpty())
                .map(entry -> Path.of(entry).toAbsolutePath().normalize())
                .filter(Files::exists)
                .distinct()
                .toList();
        return new ClassPath(
                entries.stream().filter(entry -> !Files.isDirectory(entry)).toList(),
                entries.stream().filter(Files::isDirectory).toList());
    }

    /**
     * Returns the class path string. Surefire may start the JVM from a manifest-only jar, and then stores the real
     * class path in a property.
     */
    public static String rawClassPath() {
        return System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    }

    /** Returns this class path with each directory packed into a jar in {@code cache}. */
    public ClassPath packDirectories(Path cache) throws IOException {
        List<Path> packed = new ArrayList<>();
        for (Path directory : directories) {
            DirectoryJar.getOrCreate(directory, cache).ifPresent(packed::add);
        }
        return new ClassPath(jars, packed);
    }

    public boolean isLoadedFromDirectory(Class<?> type) {
        CodeSource source = type.getProtectionDomain().getCodeSource();
        try {
            return source != null
                    && source.getLocation() != null
                    && containsDirectory(Path.of(source.getLocation().toURI()).toRealPath());
        } catch (URISyntaxException | IllegalArgumentException | IOException notAFile) {
            return false;
        }
    }

    /** Compares real paths, because class loaders resolve symbolic links and class path entries may contain them. */
    private boolean containsDirectory(Path realPath) throws IOException {
        for (Path directory : directories) {
            if (directory.toRealPath().equals(realPath)) {
                return true;
            }
        }
        return false;
    }

    public ClassPath withoutDirectories() {
        return new ClassPath(jars, List.of());
    }

    /** Returns the jars followed by the directories. */
    public List<Path> entries() {
        return Stream.concat(jars.stream(), directories.stream()).toList();
    }
}
