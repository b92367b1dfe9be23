package dev.muster.cassandra;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Implements {@code ./muster cassandra}, which runs one server or a ring for development until the process is stopped.
 */
public final class Cassandra {
    private static final String USAGE = """
            usage: muster cassandra [--port PORT] [--data FOLDER] [--servers N]
              --port PORT     the port for clients; default 9042
              --data FOLDER   where data and logs are kept; default muster-cassandra
              --servers N     1 to 5; default 1. Several servers form a ring on 127.0.0.1, 127.0.0.2 and so on,
                              with 768 MB of heap each\
            """;
    private static final int REPLICAS = 3;

    private Cassandra() {}

    /**
     * Starts the servers and prints {@code READY}, their addresses and their data center. With {@code --with-parent},
     * the command exits when its standard input is closed. The exit code is 1 if a server fails to start, and 2 if the
     * arguments are invalid.
     *
     * @param arguments any of {@code --port PORT} (default 9042), {@code --data FOLDER} (default
     *     {@code muster-cassandra}) and {@code --servers N} (1 to 5, default 1)
     * @throws InterruptedException if the main thread is interrupted
     * @throws IOException if the data directory cannot be used
     */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        int port = 9042;
        int servers = 1;
        Path data = Path.of("muster-cassandra");
        boolean exitsWithParent = false;
        Deque<String> remaining = new ArrayDeque<>(List.of(arguments));
        while (!remaining.isEmpty()) {
            String option = remaining.removeFirst();
            String value = remaining.isEmpty() ? "" : remaining.peekFirst();
            if (option.equals("--with-parent")) {
                exitsWithParent = true;
            } else if (option.equals("--port") && value.matches("[0-9]{1,5}")) {
                port = Integer.parseInt(remaining.removeFirst());
            } else if (option.equals("--servers") && value.matches("[1-5]")) {
                servers = Integer.parseInt(remaining.removeFirst());
            } else if (option.equals("--data") && !value.isEmpty()) {
                data = Path.of(remaining.removeFirst());
            } else {
                System.err.println(USAGE);
                System.exit(option.equals("--help") ? 0 : 2);
            }
        }
        Runnable awaitShutdown = exitsWithParent ? () -> awaitEndOfInput(System.in) : Cassandra::awaitSignal;
        try {
            if (servers == 1) {
                runServer(data, port, awaitShutdown);
            } else {
                runRing(data, CassandraRing.Options.of(servers).withPort(port), awaitShutdown);
            }
        } catch (IllegalArgumentException invalid) {
            System.err.println("muster cassandra: " + invalid.getMessage());
            System.exit(2);
        } catch (IllegalStateException failed) {
            System.err.println("muster cassandra: " + failed.getMessage());
            System.exit(1);
        }
    }

    private static void runServer(Path data, int port, Runnable awaitShutdown)
            throws IOException, InterruptedException {
        try (CassandraServer server = CassandraServer.start(data, port)) {
            System.out.println("READY " + server.address() + " " + CassandraServer.DATACENTER);
            System.out.flush();
            awaitShutdown.run();
        }
    }

    private static void runRing(Path data, CassandraRing.Options options, Runnable awaitShutdown)
            throws IOException, InterruptedException {
        try (CassandraRing ring = CassandraRing.start(data, options)) {
            String addresses = String.join(",", ring.addresses());
            System.out.println("READY " + addresses + " " + CassandraServer.DATACENTER);
            for (CassandraRing.Server server : ring.servers()) {
                System.out.println("  " + server.address() + "  pid " + server.pid() + "  log " + server.log());
            }
            int replicas = Math.min(REPLICAS, options.servers());
            System.out.println("Create the schema with " + replicas + " replicas:");
            System.out.println("  ./muster ctl schema --apply --copies " + replicas + " --servers " + addresses);
            System.out.flush();
            awaitShutdown.run();
        }
    }

    /** Blocks until the parent closes the pipe, which also happens if it is killed. */
    private static void awaitEndOfInput(InputStream input) {
        try {
            while (input.read() >= 0) {
                // The input is ignored; only its end matters.
            }
        } catch (IOException e) {
            // A broken pipe also means that the parent has exited.
        }
    }

    private static void awaitSignal() {
        try {
            Thread.currentThread().join();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
