package dev.muster.postgresql;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds installed programs. */
final class Programs {
    private static final String VARIABLE = "POSTGRESQL_BIN";
    private static final Path DEBIAN = Path.of("/usr/lib/postgresql");

    private Programs() {}

    static Optional<Path> find(String program) {
        String path = System.getenv().getOrDefault("PATH", "");
        return Stream.concat(Stream.of(path.split(File.pathSeparator, -1)), Stream.of("/usr/sbin"))
                .filter(directory -> !directory.isEmpty())
                .map(directory -> Path.of(directory, program).toAbsolutePath())
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** Returns the path of one of PostgreSQL's programs. All of them come from the same installation. */
    static String postgresql(String program) {
        return initdb().orElseThrow(() -> new IllegalStateException(notInstalledMessage()))
                .resolveSibling(program)
                .toString();
    }

    static Optional<String> postgresqlUnavailableReason() {
        return initdb().isPresent() ? Optional.empty() : Optional.of(notInstalledMessage());
    }

    private static String notInstalledMessage() {
        return configuredDirectory()
                .map(directory -> VARIABLE + " is " + directory + ", which contains no initdb")
                .orElse("PostgreSQL is not installed: initdb is neither on the PATH nor in " + DEBIAN
                        + ". Install it, or set " + VARIABLE + " to the directory of its programs.");
    }

    private static Optional<String> configuredDirectory() {
        return Optional.ofNullable(System.getenv(VARIABLE)).filter(value -> !value.isBlank());
    }

    private static Optional<Path> initdb() {
        Optional<String> configured = configuredDirectory();
        if (configured.isPresent()) {
            return configured
                    .map(directory -> Path.of(directory, "initdb").toAbsolutePath())
                    .filter(Files::isExecutable);
        }
        try {
            Optional<Path> onPath = find("initdb");
            return onPath.isPresent() ? Optional.of(onPath.get().toRealPath()) : newestDebianInitdb();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Optional<Path> newestDebianInitdb() throws IOException {
        if (!Files.isDirectory(DEBIAN)) {
            return Optional.empty();
        }
        List<String> versions;
        try (Stream<Path> entries = Files.list(DEBIAN)) {
            versions = entries.map(entry -> DEBIAN.relativize(entry).toString()).toList();
        }
        return versions.stream()
                .filter(version -> version.matches("[0-9]+"))
                .sorted(Comparator.<String>comparingInt(Integer::parseInt).reversed())
                .map(version -> DEBIAN.resolve(version).resolve("bin/initdb"))
                .filter(Files::isExecutable)
                .findFirst();
    }
}
