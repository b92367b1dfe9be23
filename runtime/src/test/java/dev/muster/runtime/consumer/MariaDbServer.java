package dev.muster.runtime.consumer;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A MariaDB server that a test starts on a free loopback port. The test is skipped if MariaDB is not installed. */
final class MariaDbServer {
    /** MariaDB refuses to run as root, so in that case it is started as the user nobody. */
    private static final boolean IS_ROOT = "root".equals(System.getProperty("user.name"));

    private static final int NOBODY = 65534;

    private final Path folder;
    private final int port;
    private final String password = UUID.randomUUID().toString();
    private @Nullable Process process;
    private int databases;

    MariaDbServer(Path folder) throws IOException {
        this.folder = folder;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        if (IS_ROOT) {
            Files.setAttribute(folder, "unix:uid", NOBODY);
        }
    }

    void start() throws IOException, InterruptedException {
        String data = "--datadir=" + folder.resolve("data");
        Path setup = Files.writeString(
                folder.resolve("setup.sql"),
                "CREATE USER muster@'127.0.0.1' IDENTIFIED BY '" + password + "';\n"
                        + "GRANT ALL ON *.* TO muster@'127.0.0.1';\n");
        run("mariadb-install-db", "--no-defaults", data, "--skip-test-db", "--skip-name-resolve");
        process = launch(
                "mariadbd",
                "--no-defaults",
                data,
                "--bind-address=127.0.0.1",
                "--port=" + port,
                "--socket=socket",
                "--skip-name-resolve",
                "--innodb-flush-log-at-trx-commit=0",
                "--init-file=" + setup);
        awaitStart();
    }

    /** Creates a database with the given options of {@code CREATE DATABASE}, and returns its URL. */
    String createDatabase(String options) throws SQLException {
        databases++;
        String name = "views" + databases;
        try (Connection connection = connect()) {
            SqlConsumerContract.execute(connection, "CREATE DATABASE " + name + " " + options);
        }
        return url(name);
    }

    void stop() throws InterruptedException {
        if (process != null) {
            process.destroy();
            if (!process.waitFor(30, TimeUnit.SECONDS)) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly().waitFor();
            }
        }
    }

    private String url(String database) {
        return "jdbc:mariadb://127.0.0.1:" + port + "/" + database + "?user=muster&password=" + password;
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection(url("mysql"));
    }

    private void awaitStart() {
        await().atMost(Duration.ofMinutes(2)).ignoreExceptions().untilAsserted(() -> {
            if (process != null && !process.isAlive()) {
                return;
            }
            connect().close();
        });
        if (process != null && !process.isAlive()) {
            throw new IllegalStateException("the server has exited: " + log());
        }
    }

    private void run(String program, String... arguments) throws IOException, InterruptedException {
        if (launch(program, arguments).waitFor() != 0) {
            throw new IOException(program + " has failed: " + log());
        }
    }

    private Process launch(String program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>();
        if (IS_ROOT) {
            command.addAll(List.of("setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups"));
        }
        command.add(find(program).toString());
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log").toFile())
                .start();
    }

    private String log() {
        try {
            return Files.readString(folder.resolve("log"));
        } catch (IOException unreadable) {
            return unreadable.toString();
        }
    }

    private static Path find(String program) {
        List<Path> folders = new ArrayList<>(Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                .map(Path::of)
                .toList());
        folders.add(Path.of("/usr/sbin"));
        Optional<Path> found = folders.stream()
                .map(bin -> bin.resolve(program))
                .filter(Files::isExecutable)
                .findFirst();
        assumeTrue(found.isPresent(), program + " is not installed; run .ci/install-packages --full");
        return found.orElseThrow();
    }
}
