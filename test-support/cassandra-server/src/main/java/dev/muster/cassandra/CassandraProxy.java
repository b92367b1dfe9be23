package dev.muster.cassandra;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Stands between the driver and the server, and loses or holds back what one of them says. */
public final class CassandraProxy implements AutoCloseable {
    private final String target;
    private final int port;
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final AtomicReference<@Nullable CountDownLatch> heldRequest = new AtomicReference<>();
    private final AtomicReference<@Nullable Direction> nextDrop = new AtomicReference<>();
    private volatile CountDownLatch unfrozen = new CountDownLatch(0);
    private ServerSocket server;

    /** What gets lost next: once, and as a whole. */
    public enum Direction {
        /** What the client says. */
        REQUEST,
        /** What the server says. */
        RESPONSE
    }

    /** Listens on a free port and passes on to {@code target}. */
    public CassandraProxy(String target) throws IOException {
        this.target = target;
        this.server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        this.port = server.getLocalPort();
        startAccepting(server);
    }

    /** Where clients reach it, as {@code host:port}. */
    public String address() {
        return "127.0.0.1:" + port;
    }

    /** Loses the next thing that is said in one direction. */
    public void dropNext(Direction direction) {
        nextDrop.set(direction);
    }

    /** Holds back the next request, and what follows it, until the latch is down. */
    public CountDownLatch holdRequest() {
        CountDownLatch release = new CountDownLatch(1);
        heldRequest.set(release);
        return release;
    }

    /** Whether the request that was to be held back has come. */
    public boolean isHolding() {
        return heldRequest.get() == null;
    }

    /** Accepts connections and says nothing in any of them until the latch is down, as a server does that stands still. */
    public CountDownLatch freeze() {
        CountDownLatch release = new CountDownLatch(1);
        unfrozen = release;
        return release;
    }

    /** Cuts every connection and refuses new ones. */
    public void disconnect() throws IOException {
        server.close();
        for (Socket socket : sockets) {
            socket.close();
        }
        sockets.clear();
    }

    /** Accepts connections again, on the same port. */
    public void resumeListening() throws IOException {
        server = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
        startAccepting(server);
    }

    @Override
    public void close() throws IOException {
        disconnect();
    }

    private void startAccepting(ServerSocket listening) {
        startDaemonThread(() -> {
            while (true) {
                Socket client = listening.accept();
                int colon = target.lastIndexOf(':');
                Socket upstream = new Socket(target.substring(0, colon), Integer.parseInt(target.substring(colon + 1)));
                sockets.addAll(List.of(client, upstream));
                startDaemonThread(() -> forward(client, upstream, Direction.REQUEST));
                startDaemonThread(() -> forward(upstream, client, Direction.RESPONSE));
            }
        });
    }

    private void forward(Socket from, Socket to, Direction direction) throws IOException, InterruptedException {
        byte[] buffer = new byte[1 << 16];
        try (from;
                to) {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
                byte[] chunk = Arrays.copyOf(buffer, length);
                CountDownLatch held = direction == Direction.REQUEST ? heldRequest.getAndSet(null) : null;
                if (held != null) {
                    held.await();
                }
                unfrozen.await();
                if (!nextDrop.compareAndSet(direction, null)) {
                    out.write(chunk);
                }
            }
        }
    }

    private static void startDaemonThread(IoTask task) {
        Thread thread = new Thread(() -> {
            try {
                task.run();
            } catch (IOException | UncheckedIOException closed) {
                // The end of a connection, or of the relay.
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private interface IoTask {
        void run() throws IOException, InterruptedException;
    }
}
