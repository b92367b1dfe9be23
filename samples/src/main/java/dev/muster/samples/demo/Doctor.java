package dev.muster.samples.demo;

import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/**
 * Checks whether this machine can build and run Muster, for {@code ./muster doctor}. It depends only on the JDK, so it
 * can run from its source file before anything is built.
 */
public final class Doctor {
    private static final PrintStream OUT = System.out;
    private static final long REQUIRED_FREE_BYTES = 1L << 30;

    private int failures;

    private Doctor() {}

    /**
     * Runs all checks and exits with 0 if they pass, or 1 otherwise.
     *
     * @param arguments the root directory of the checkout; defaults to the working directory
     */
    public static void main(String[] arguments) {
        Path root = Path.of(arguments.length == 0 ? "." : arguments[0]).toAbsolutePath();
        Doctor doctor = new Doctor();
        doctor.runCheck("java", () -> checkJavaVersion());
        doctor.runCheck("loopback", () -> checkLoopback());
        doctor.runCheck("disk", () -> checkDiskSpace(root));
        doctor.runCheck("wrapper", () -> checkMavenWrapper(root));
        reportPostgresql();
        System.exit(doctor.failures == 0 ? 0 : 1);
    }

    private void runCheck(String label, Callable<String> check) {
        try {
            OUT.printf("  OK      %-10s %s%n", label, check.call());
        } catch (Exception e) {
            failures++;
            OUT.printf("  FAILED  %-10s %s%n", label, e.getMessage());
        }
    }

    /** PostgreSQL is optional, so its absence is not a failure. */
    private static void reportPostgresql() {
        Optional<Path> programs = postgresqlDirectories().stream()
                .filter(directory -> Files.isExecutable(directory.resolve("initdb")))
                .findFirst();
        String detail = programs.map(directory -> "muster demo --store postgresql can use " + directory)
                .orElse("not found; for muster demo --store postgresql, install it or set POSTGRESQL_BIN");
        OUT.printf("  %-7s %-10s %s%n", programs.isPresent() ? "OK" : "NOTE", "postgresql", detail);
    }

    /** Repeats the search order of {@code PostgresqlServer}, which is not built yet when this class runs. */
    private static List<Path> postgresqlDirectories() {
        String configured = System.getenv().getOrDefault("POSTGRESQL_BIN", "");
        if (!configured.isBlank()) {
            return List.of(Path.of(configured));
        }
        File debian = new File("/usr/lib/postgresql");
        Stream<Path> newestFirst = Stream.of(Objects.requireNonNullElse(debian.list(), new String[0]))
                .filter(version -> version.matches("[0-9]+"))
                .sorted(Comparator.<String>comparingInt(Integer::parseInt).reversed())
                .map(version -> debian.toPath().resolve(version).resolve("bin"));
        String path = System.getenv().getOrDefault("PATH", "");
        return Stream.concat(Stream.of(path.split(File.pathSeparator, -1)).map(Path::of), newestFirst)
                .toList();
    }

    private static String checkJavaVersion() throws IOException {
        int version = Runtime.version().feature();
        if (version < 17) {
            throw new IOException("Java " + version + " is too old; set JAVA_HOME to a JDK 17 or later");
        }
        return Runtime.version() + " in " + System.getProperty("java.home");
    }

    private static String checkLoopback() throws IOException {
        InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        try (ServerSocket server = new ServerSocket(0, 1, loopback);
                Socket client = new Socket(loopback, server.getLocalPort());
                Socket accepted = server.accept()) {
            return "127.0.0.1 accepts connections, here on port " + accepted.getLocalPort() + " from port "
                    + client.getLocalPort();
        }
    }

    private static String checkDiskSpace(Path root) throws IOException {
        FileStore store = Files.getFileStore(root);
        long free = store.getUsableSpace();
        if (free < REQUIRED_FREE_BYTES || !Files.isWritable(root)) {
            throw new IOException(
                    "only " + (free >> 20) + " MiB free in " + root + ", or it is not writable; the build needs 1 GiB");
        }
        return (free >> 30) + " GiB free in " + root;
    }

    private static String checkMavenWrapper(Path root) throws IOException {
        for (String file : List.of("mvnw", ".mvn/wrapper/maven-wrapper.properties")) {
            if (!Files.isReadable(root.resolve(file))) {
                throw new IOException(file + " is missing in " + root + "; run this from a complete checkout");
            }
        }
        if (!Files.isExecutable(root.resolve("mvnw"))) {
            throw new IOException("mvnw is not executable; run chmod +x mvnw");
        }
        return "mvnw is present and executable";
    }
}
