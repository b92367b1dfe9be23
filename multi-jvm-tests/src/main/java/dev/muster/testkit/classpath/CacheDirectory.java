package dev.muster.testkit.classpath;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The cache directory for packed jars and class data sharing archives. It evicts by last use and not by creation time,
 * because a library's classes may never change while a test's classes change on every build. The last use is recorded
 * as the modification time of an empty marker file, because the JVM compares the times of the jars themselves with
 * those in an archive.
 *
 * <p>Callers must hold the directory's file lock.
 */
public record CacheDirectory(Path path) {
    private static final String USAGE_MARKER_SUFFIX = ".used";

    public void markUsed(List<Path> files) throws IOException {
        for (Path file : files) {
            Path marker = usageMarkerOf(file);
            if (!Files.exists(marker)) {
                Files.createFile(marker);
            }
            Files.setLastModifiedTime(marker, FileTime.fromMillis(System.currentTimeMillis()));
        }
    }

    /** Deletes the files with the given suffix, except for the {@code keepCount} most recently used. */
    public void evictLeastRecentlyUsed(String suffix, int keepCount) throws IOException {
        List<Path> files = listFilesWithSuffix(suffix).stream()
                .sorted(Comparator.comparing(CacheDirectory::lastUsedMillis).reversed())
                .toList();
        for (Path old : files.subList(Math.min(keepCount, files.size()), files.size())) {
            Files.deleteIfExists(old);
            Files.deleteIfExists(usageMarkerOf(old));
        }
    }

    /** Deletes partial files left by builds that were killed. */
    public void deleteUnfinished() throws IOException {
        for (Path unfinished : listFilesWithSuffix(".unfinished")) {
            Files.deleteIfExists(unfinished);
        }
    }

    private List<Path> listFilesWithSuffix(String suffix) throws IOException {
        try (Stream<Path> all = Files.list(path)) {
            return all.filter(file -> file.toString().endsWith(suffix)).toList();
        }
    }

    private static Path usageMarkerOf(Path file) {
        return file.resolveSibling(file.getFileName() + USAGE_MARKER_SUFFIX);
    }

    private static long lastUsedMillis(Path file) {
        Path marker = usageMarkerOf(file);
        return (Files.exists(marker) ? marker : file).toFile().lastModified();
    }
}
