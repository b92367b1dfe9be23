package dev.muster.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** A folder in which forked JVMs keep their files. Closing it deletes it. */
public record WorkDirectory(Path path) implements AutoCloseable {
    /** A new one among the temporary files. */
    public static WorkDirectory createTemporary(String prefix) throws IOException {
        return new WorkDirectory(Files.createTempDirectory(prefix));
    }

    /** Deletes a folder with all that is in it, if it is there. */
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
