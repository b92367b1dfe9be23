package dev.muster.suites;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A private PostgreSQL server on a free loopback port. Its binaries are looked up on the path and in Debian's install
 * location.
 */
final class Postgres {
    private static final Path DEBIAN = Path.of("/usr/lib/postgresql");
    /** PostgreSQL refuses to run as root. */
    private static final boolean IS_ROOT = "root".equals(System.getProperty("user.name"));

    private static final String NOBODY = "65534";

    private final Path folder;
    private final Path programs;
    private final String password = UUID.randomUUID().toString();
    private final int port;

    /** Prepares a server in an empty directory. Aborts the test if PostgreSQL is not installed. */
    Postgres(Path folder) throws IOException {
        Optional<Path> found = programs();
        assumeTrue(found.isPresent(), "PostgreSQL is not installed: initdb is neither on the path nor in " + DEBIAN);
        this.programs = found.orElseThrow();
        this.folder = folder;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            this.port = free.getLocalPort();
        }
    }

    private static Optional<Path> programs() throws IOException {
        List<Path> folders = new ArrayList<>(Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                .map(Path::of)
                .toList());
        if (Files.isDirectory(DEBIAN)) {
            try (Stream<Path> versions = Files.list(DEBIAN)) {
                versions.sorted().forEach(version -> folders.add(version.resolve("bin")));
            }
        }
        return folders.stream()
                .filter(bin -> Files.isExecutable(bin.resolve("initdb")) && Files.isExecutable(bin.resolve("pg_ctl")))
                .findFirst();
    }

    void start() throws IOException, InterruptedException {
        Path secret = Files.writeString(folder.resolve("password"), password);
        if (IS_ROOT) {
            Files.setAttribute(folder, "unix:uid", Integer.valueOf(NOBODY));
            Files.setAttribute(secret, "unix:uid", Integer.valueOf(NOBODY));
        }
        run("initdb", "-D", "data", "-U", "muster", "-A", "scram-sha-256", "--pwfile=password", "-E", "UTF8", "-N");
        String options = "-h 127.0.0.1 -p " + port + " -c unix_socket_directories=";
        run("pg_ctl", "start", "-D", "data", "-l", "server.log", "-w", "-o", options);
    }

    String url() {
        return "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=muster&password=" + password;
    }

    void stop() throws IOException, InterruptedException {
        if (Files.exists(folder.resolve("data/postmaster.pid"))) {
            run("pg_ctl", "stop", "-D", "data", "-w", "-m", "immediate");
        }
    }

    private void run(String program, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        if (IS_ROOT) {
            command.addAll(List.of("setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups"));
        }
        command.add(programs.resolve(program).toString());
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(program + " has failed: " + output);
        }
    }
}
