package dev.muster.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** A directory for the files of child JVMs, which is deleted when it is closed. */
public record WorkDirectory(Path path) implements AutoCloseable {
    /** Creates a directory under the system's temporary directory. */
    public static WorkDirectory createTemporary(String prefix) throws IOException {
        return new WorkDirectory(Files.createTempDirectory(prefix));
    }

    /** Deletes a directory and all of its contents, if it exists. */
    public static void deleteRecursively(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> paths = Files.walk(directory)) {
                for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(path);
                }
            }
        }
    }

    @Override
    public void close() throws IOException {
        deleteRecursively(path);
    }
}
