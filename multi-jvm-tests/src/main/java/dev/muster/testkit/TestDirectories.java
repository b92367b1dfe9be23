package dev.muster.testkit;

import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The folders that hold a test's logs and data. */
final class TestDirectories {
    private static final Path ROOT = Path.of("target", "cluster");

    private TestDirectories() {}

    /** The folder of one test, below the module that Maven builds or else the working directory. */
    static Path forTest(String testName) {
        return moduleDirectory()
                .resolve(ROOT)
                .resolve(testName.replaceAll("[^A-Za-z0-9._-]", "_"))
                .toAbsolutePath();
    }

    /** The folder of the module that Maven builds, or else the working directory. */
    static Path moduleDirectory() {
        return Path.of(System.getProperty("basedir", "")).toAbsolutePath();
    }

    /** What the folder is called from {@link #moduleDirectory}, with slashes. */
    static String relativeToModule(Path path) {
        return moduleDirectory().relativize(path).toString().replace('\\', '/');
    }

    /** Empties the folder, so that nothing of an earlier run is read. */
    static void recreate(Path directory) throws IOException {
        WorkDirectory.deleteRecursively(directory);
        Files.createDirectories(directory.resolve("data"));
    }
}
