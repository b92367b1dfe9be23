package dev.muster.runtime;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/** A TCP proxy that forwards connections from one loopback port to another. */
final class Relay implements AutoCloseable {
    /** The fifth byte of a connection between nodes without TLS is its kind. */
    static final int CONTROL = 1;

    static final int MESSAGES = 2;

    private final int target;
    private final Map<Socket, Integer> kinds = new ConcurrentHashMap<>();
    private final Map<Socket, CompletableFuture<Void>> stalls = new ConcurrentHashMap<>();
    private final Map<Integer, CompletableFuture<Void>> passingByKind = new ConcurrentHashMap<>();
    private final List<Socket> open = new CopyOnWriteArrayList<>();
    private final AtomicLong relayed = new AtomicLong();
    private volatile ServerSocket server;
    private volatile CompletableFuture<Void> passing = CompletableFuture.completedFuture(null);

    private Relay(int target) {
        this.target = target;
    }

    static Relay between(int port, int target) throws IOException {
        Relay relay = new Relay(target);
        relay.listen(port);
        return relay;
    }

    /** Starts accepting connections. Can be called again after {@link #close}. */
    void listen(int port) throws IOException {
        ServerSocket listening = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
        server = listening;
        start(() -> accept(listening));
    }

    int port() {
        return server.getLocalPort();
    }

    /** Keeps the connections open, but forwards no data until {@link #resume} is called. */
    void hang() {
        passing = new CompletableFuture<>();
    }

    void resume() {
        passing.complete(null);
        passingByKind.values().forEach(stall -> stall.complete(null));
    }

    /** Stalls the open connections of one kind, but no later one. The result delivers what they have held back. */
    Runnable stallOpenConnections(int kind) {
        CompletableFuture<Void> stall = new CompletableFuture<>();
        kinds.forEach((socket, its) -> {
            if (its == kind) {
                stalls.put(socket, stall);
            }
        });
        return () -> stall.complete(null);
    }

    /** Closes the open connections of one kind. What a stall has held back is lost. */
    void reset(int kind) throws IOException {
        for (Map.Entry<Socket, Integer> connection : kinds.entrySet()) {
            if (connection.getValue() == kind) {
                connection.getKey().close();
            }
        }
    }

    /** Stalls the open connections of one kind, and all later ones, until {@link #resume} is called. */
    void hang(int kind) {
        passingByKind.put(kind, new CompletableFuture<>());
    }

    /** Returns the number of bytes forwarded in both directions. */
    long relayed() {
        return relayed.get();
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (Socket socket : open) {
            socket.close();
        }
    }

    private void accept(ServerSocket listening) {
        try {
            while (true) {
                Socket client = listening.accept();
                Socket behind = new Socket(InetAddress.getLoopbackAddress(), target);
                open.addAll(List.of(client, behind));
                start(() -> pass(client, behind));
                start(() -> pass(behind, client));
            }
        } catch (IOException e) {
            // The relay was closed.
        }
    }

    private void pass(Socket from, Socket to) {
        byte[] buffer = new byte[8192];
        try (from;
                to) {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                kinds.putIfAbsent(from, (int) buffer[4]);
                stalls.getOrDefault(from, passing).join();
                passingByKind.getOrDefault(kinds.get(from), passing).join();
                passing.join();
                relayed.addAndGet(count);
                out.write(buffer, 0, count);
            }
        } catch (IOException e) {
            // One side has disconnected, and both sockets are now closed.
        }
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "relay");
        thread.setDaemon(true);
        thread.start();
    }
}
