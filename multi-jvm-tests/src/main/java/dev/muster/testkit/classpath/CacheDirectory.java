package dev.muster.testkit.classpath;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The folder of packed classes and archives: what was used last is kept, not what was made last, because a library's folder may
 * never change while a test's changes each time. The use is the time of an empty file beside it, since a JVM compares the
 * times of jars themselves with those in an archive.
 *
 * <p>Whoever uses this holds the folder's lock.
 */
public record CacheDirectory(Path path) {
    private static final String USAGE_MARKER_SUFFIX = ".used";

    /** These are used now. */
    public void markUsed(List<Path> files) throws IOException {
        for (Path file : files) {
            Path marker = usageMarkerOf(file);
            if (!Files.exists(marker)) {
                Files.createFile(marker);
            }
            Files.setLastModifiedTime(marker, FileTime.fromMillis(System.currentTimeMillis()));
        }
    }

    /** Deletes the files of that ending, but for those {@code keepCount} that were used last. */
    public void evictLeastRecentlyUsed(String suffix, int keepCount) throws IOException {
        List<Path> files = listFilesWithSuffix(suffix).stream()
                .sorted(Comparator.comparing(CacheDirectory::lastUsedMillis).reversed())
                .toList();
        for (Path old : files.subList(Math.min(keepCount, files.size()), files.size())) {
            Files.deleteIfExists(old);
            Files.deleteIfExists(usageMarkerOf(old));
        }
    }

    /** Deletes what builds left that were killed. */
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
