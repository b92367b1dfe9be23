package dev.muster.testkit;

import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Locates the directories that hold the logs and data of tests. */
final class TestDirectories {
    private static final Path ROOT = Path.of("target", "cluster");

    private TestDirectories() {}

    /** Returns the directory of one test, under {@code target/cluster} in the module directory. */
    static Path forTest(String testName) {
        return moduleDirectory()
                .resolve(ROOT)
                .resolve(testName.replaceAll("[^A-Za-z0-9._-]", "_"))
                .toAbsolutePath();
    }

    /** Returns the base directory of the Maven module, or the working directory outside Maven. */
    static Path moduleDirectory() {
        return Path.of(System.getProperty("basedir", "")).toAbsolutePath();
    }

    /** Returns the path relative to the module directory, with forward slashes. */
    static String relativeToModule(Path path) {
        return moduleDirectory().relativize(path).toString().replace('\\', '/');
    }

    /** Empties the directory, so that no data from an earlier run is read. */
    static void recreate(Path directory) throws IOException {
        WorkDirectory.deleteRecursively(directory);
        Files.createDirectories(directory.resolve("data"));
    }
}
