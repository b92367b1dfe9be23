package dev.muster.suites;

import com.typesafe.config.ConfigFactory;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.NodeSetup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Gives each process its own {@code java.io.tmpdir}, so that, as on separate hosts, no file lock proves its exit. */
final class PrivateTempDirectory implements NodeSetup {
    private static final String PROPERTY = "java.io.tmpdir";

    @Override
    public void prepare(String name, Node.Builder node) {
        try {
            Path parent = Files.createDirectories(Path.of("target", "node-tmp").toAbsolutePath());
            System.setProperty(
                    PROPERTY, Files.createTempDirectory(parent, name + "-").toString());
            ConfigFactory.invalidateCaches();
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to create the temporary directory of " + name, failure);
        }
    }

    /** Fails if a node read the property before this setup changed it, and therefore shares its lock file. */
    static void awaitLockFiles(Cluster cluster) {
        cluster.awaitOnAll("the lock file is in the node's own directory", node -> {
            try (Stream<Path> files = Files.walk(Path.of(System.getProperty(PROPERTY)))) {
                return files.anyMatch(file -> file.toString().endsWith(".lock"));
            }
        });
    }
}
