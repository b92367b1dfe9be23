package dev.muster.cassandra;

import dev.muster.cassandra.CassandraServer.Endpoint;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/** The addresses, ports and tokens of a ring. Servers are numbered from 1. */
record RingLayout(List<String> hosts, int port, int storagePort) {
    // Below the ephemeral range, so that no outgoing connection takes the port of a server while it is down.
    private static final int MIN_PORT = 7100;
    private static final int MAX_PORT = 7999;
    private static final int MAX_PORT_ATTEMPTS = 100;

    /**
     * Chooses the layout for the ring in a directory. The number of servers and the storage port are saved there,
     * because the servers' data depends on both.
     *
     * @param port the port for clients; 0 chooses a free one
     */
    static RingLayout loadOrCreate(Path directory, int servers, int port) throws IOException {
        List<String> hosts = IntStream.rangeClosed(1, servers)
                .mapToObj(number -> "127.0.0." + number)
                .toList();
        for (String host : hosts) {
            if (!canBind(List.of(host), 0)) {
                throw new IllegalStateException("Cannot listen on " + host
                        + ". On macOS, add the address with: sudo ifconfig lo0 alias " + host);
            }
        }
        if (port != 0 && !canBind(hosts, port)) {
            throw new IllegalStateException("port " + port + " is in use; --port chooses another");
        }
        Path file = Files.createDirectories(directory).resolve("ring");
        if (!Files.exists(file)) {
            Files.writeString(file, servers + " " + freePort(hosts, port));
        }
        int storagePort = savedStoragePort(file, servers);
        if (!canBind(hosts, storagePort)) {
            throw new IllegalStateException("The ring in " + directory + " needs port " + storagePort
                    + ", which is in use. Check whether the ring is already running.");
        }
        return new RingLayout(hosts, port == 0 ? freePort(hosts, storagePort) : port, storagePort);
    }

    Endpoint endpoint(int number) {
        return new Endpoint(hosts.get(number - 1), port, storagePort, hosts);
    }

    /** Spaces the tokens evenly over the 64-bit range. */
    long token(int number) {
        return Long.MIN_VALUE + 1 + (number - 1) * Long.divideUnsigned(-1L, hosts.size());
    }

    private static int savedStoragePort(Path file, int servers) throws IOException {
        String saved = Files.readString(file).strip();
        if (!saved.matches("[0-9] [0-9]{4}")) {
            throw new IllegalStateException(file + " does not describe a ring; --data chooses another folder");
        }
        if (!saved.startsWith(servers + " ")) {
            throw new IllegalStateException("The folder " + file.getParent() + " holds a ring of " + saved.charAt(0)
                    + " servers, not " + servers + "; --data chooses another folder");
        }
        return Integer.parseInt(saved.substring(2));
    }

    private static int freePort(List<String> hosts, int excluded) throws IOException {
        for (int attempt = 0; attempt < MAX_PORT_ATTEMPTS; attempt++) {
            int port = ThreadLocalRandom.current().nextInt(MIN_PORT, MAX_PORT + 1);
            if (port != excluded && canBind(hosts, port)) {
                return port;
            }
        }
        throw new IllegalStateException("Found no free port between " + MIN_PORT + " and " + MAX_PORT);
    }

    private static boolean canBind(List<String> hosts, int port) throws IOException {
        try {
            for (String host : hosts) {
                new ServerSocket(port, 1, InetAddress.getByName(host)).close();
            }
            return true;
        } catch (BindException refused) {
            return false;
        }
    }
}
