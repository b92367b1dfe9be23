package dev.muster.cassandra;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A TCP proxy between the driver and a Cassandra server that can drop or delay traffic, for fault injection in tests.
 */
public final class CassandraProxy implements AutoCloseable {
    private final String target;
    private final int port;
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final AtomicReference<@Nullable Hold> pendingHold = new AtomicReference<>();
    private final AtomicReference<@Nullable Drop> nextDrop = new AtomicReference<>();
    private volatile CountDownLatch unfrozen = new CountDownLatch(0);
    private ServerSocket server;
    private Thread acceptor;

    /** The direction in which to drop data. */
    public enum Direction {
        /** From the client to the server. */
        REQUEST,
        /** From the server to the client. */
        RESPONSE
    }

    private record Hold(String text, CountDownLatch release) {}

    private record Drop(Direction direction, String text) {}

    /** Listens on a free loopback port and forwards connections to {@code target}, given as {@code host:port}. */
    public CassandraProxy(String target) throws IOException {
        this.target = target;
        this.server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        this.port = server.getLocalPort();
        this.acceptor = startAccepting(server);
    }

    /** Returns the address for clients, as {@code host:port}. */
    public String address() {
        return "127.0.0.1:" + port;
    }

    /** Drops the next request that contains the ASCII {@code text}, or the next response on its connection. */
    public void dropNext(Direction direction, String text) {
        nextDrop.set(new Drop(direction, text));
    }

    /**
     * Delays the next request that contains the ASCII {@code text}, and everything after it on its connection, until the
     * returned latch is counted down.
     */
    public CountDownLatch holdNextRequestContaining(String text) {
        CountDownLatch release = new CountDownLatch(1);
        pendingHold.set(new Hold(text, release));
        return release;
    }

    /** Returns whether the request to hold has arrived. Meaningful only after a hold has been requested. */
    public boolean hasInterceptedRequest() {
        return pendingHold.get() == null;
    }

    /** Simulates a frozen server: accepts connections but forwards nothing until the returned latch is counted down. */
    public CountDownLatch freeze() {
        CountDownLatch release = new CountDownLatch(1);
        unfrozen = release;
        return release;
    }

    /** Closes all connections and stops listening. */
    public void disconnect() throws IOException {
        server.close();
        try {
            acceptor.join(); // The port stays bound until this thread has returned from accept().
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        for (Socket socket : sockets) {
            socket.close();
        }
        sockets.clear();
    }

    /** Starts listening again on the same port. */
    public void resumeListening() throws IOException {
        server = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
        acceptor = startAccepting(server);
    }

    @Override
    public void close() throws IOException {
        disconnect();
    }

    private Thread startAccepting(ServerSocket listening) {
        return startDaemonThread(() -> {
            while (true) {
                Socket client = listening.accept();
                int colon = target.lastIndexOf(':');
                Socket upstream = new Socket(target.substring(0, colon), Integer.parseInt(target.substring(colon + 1)));
                sockets.addAll(List.of(client, upstream));
                AtomicReference<@Nullable Direction> dueDrop = new AtomicReference<>();
                startDaemonThread(() -> forward(client, upstream, Direction.REQUEST, dueDrop));
                startDaemonThread(() -> forward(upstream, client, Direction.RESPONSE, dueDrop));
            }
        });
    }

    private void forward(Socket from, Socket to, Direction direction, AtomicReference<@Nullable Direction> dueDrop)
            throws IOException, InterruptedException {
        byte[] buffer = new byte[1 << 16];
        try (from;
                to) {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
                byte[] chunk = Arrays.copyOf(buffer, length);
                Hold hold = direction == Direction.REQUEST ? pendingHold.get() : null;
                if (hold != null && contains(chunk, hold.text()) && pendingHold.compareAndSet(hold, null)) {
                    hold.release().await();
                }
                unfrozen.await();
                Drop drop = direction == Direction.REQUEST ? nextDrop.get() : null;
                if (drop != null && contains(chunk, drop.text()) && nextDrop.compareAndSet(drop, null)) {
                    dueDrop.set(drop.direction());
                }
                if (!dueDrop.compareAndSet(direction, null)) {
                    out.write(chunk);
                }
            }
        }
    }

    private static boolean contains(byte[] chunk, String text) {
        return new String(chunk, StandardCharsets.ISO_8859_1).contains(text);
    }

    private static Thread startDaemonThread(IoTask task) {
        Thread thread = new Thread(() -> {
            try {
                task.run();
            } catch (IOException | UncheckedIOException closed) {
                // The connection or the proxy was closed.
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        });
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private interface IoTask {
        void run() throws IOException, InterruptedException;
    }
}
