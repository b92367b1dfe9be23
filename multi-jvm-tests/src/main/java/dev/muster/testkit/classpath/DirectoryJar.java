package dev.muster.testkit.classpath;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.MessageDigest;
import java.time.LocalDateTime;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Packs a directory of classes and resources into a jar. The jar is named after a hash of its content, so identical
 * directories share one.
 */
public final class DirectoryJar {
    private static final LocalDateTime FIXED_ENTRY_TIME = LocalDateTime.of(1980, 1, 1, 0, 0);

    private DirectoryJar() {}

    /**
     * Returns the jar for {@code directory}, creating it in {@code cache} if necessary. The result is empty if the
     * directory contains no files.
     */
    public static Optional<Path> getOrCreate(Path directory, Path cache) throws IOException {
        List<Path> files = listContents(directory);
        if (files.stream().noneMatch(Files::isRegularFile)) {
            return Optional.empty();
        }
        Path jar = cache.resolve("folder-" + hash(directory, files) + ".jar");
        if (!Files.exists(jar)) {
            Path unfinished = Files.createTempFile(cache, "folder-", ".unfinished");
            pack(directory, files, unfinished);
            Files.move(unfinished, jar, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        }
        return Optional.of(jar);
    }

    /** Includes subdirectories, because some code looks them up as resources. */
    private static List<Path> listContents(Path directory) throws IOException {
        try (Stream<Path> walk = Files.walk(directory)) {
            return walk.filter(path -> !path.equals(directory)).sorted().toList();
        }
    }

    /** Returns the name of the zip entry, which ends with a slash for a directory. */
    private static String entryName(Path directory, Path file) {
        String name = directory.relativize(file).toString().replace('\\', '/');
        return Files.isDirectory(file) ? name + '/' : name;
    }

    private static String hash(Path directory, List<Path> files) throws IOException {
        MessageDigest digest = ContentHash.newDigest();
        for (Path file : files) {
            byte[] content = Files.isDirectory(file) ? new byte[0] : Files.readAllBytes(file);
            digest.update((entryName(directory, file) + '\n' + content.length + '\n').getBytes(StandardCharsets.UTF_8));
            digest.update(content);
        }
        return ContentHash.toHex(digest);
    }

    /** Writes the jar without compression, because it is read often and discarded soon. */
    private static void pack(Path directory, List<Path> files, Path jar) throws IOException {
        try (OutputStream out = Files.newOutputStream(jar);
                ZipOutputStream zip = new ZipOutputStream(out)) {
            zip.setLevel(0);
            for (Path file : files) {
                ZipEntry entry = new ZipEntry(entryName(directory, file));
                entry.setTimeLocal(FIXED_ENTRY_TIME);
                zip.putNextEntry(entry);
                if (!entry.isDirectory()) {
                    Files.copy(file, zip);
                }
                zip.closeEntry();
            }
        }
    }
}
