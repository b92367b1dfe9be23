package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.get;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * A loopback proxy in front of a test server that breaks the connection of one statement. New connections then wait for
 * {@link #allowReconnect}.
 */
final class FaultyProxy implements AutoCloseable {
    enum Fault {
        /** The server commits, and its response is lost. */
        LOST_RESPONSE,
        /** The server commits, and then reports an I/O error and disconnects. */
        PANIC,
        /** The server runs the statement, but receives neither the commit nor the end of the connection. */
        LOST_COMMIT,
        /** The server receives the request only when {@link #deliverLateRequest} is called. */
        LATE_REQUEST
    }

    /** The name and the text in a Parse message. Later requests contain only the name. */
    private static final Pattern NAMED_STATEMENT = Pattern.compile("(S_\\d+\0)([^\0]+)\0");

    private record Trap(String function, Fault fault) {}

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final int serverPort;
    private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
    private final AtomicReference<Trap> trap = new AtomicReference<>();
    private final CompletableFuture<Boolean> isBroken = new CompletableFuture<>();
    private final CompletableFuture<Boolean> mayReconnect = new CompletableFuture<>();
    private final CompletableFuture<Boolean> mayDeliver = new CompletableFuture<>();
    private final CompletableFuture<Boolean> isAnswered = new CompletableFuture<>();

    FaultyProxy(int serverPort) throws IOException {
        this.serverPort = serverPort;
        spawn(() -> {
            while (true) {
                Socket client = listener.accept();
                sockets.add(client);
                spawn(() -> relay(client));
            }
        });
    }

    String route(String url) {
        return url.replace(":" + serverPort + "/", ":" + listener.getLocalPort() + "/") + "&sslmode=disable";
    }

    /** Starts a call, and returns its result when the fault has hit its statement. */
    <T> CompletableFuture<T> inject(Fault fault, String function, Supplier<CompletableFuture<T>> call) {
        trap.set(new Trap(function, fault));
        CompletableFuture<T> result = call.get();
        get(fault == Fault.LATE_REQUEST || fault == Fault.LOST_COMMIT ? isBroken : isAnswered);
        return result;
    }

    void allowReconnect() {
        mayReconnect.complete(true);
    }

    /** Returns when the server has responded to the broken statement. */
    void deliverLateRequest() {
        mayDeliver.complete(true);
        get(isAnswered);
    }

    @Override
    public void close() throws IOException {
        allowReconnect();
        mayDeliver.complete(true);
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    private void relay(Socket client) throws IOException {
        if (isBroken.isDone()) {
            get(mayReconnect);
        }
        Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort);
        sockets.add(server);
        AtomicReference<Fault> hit = new AtomicReference<>();
        spawn(() -> relayResponses(server, client, hit));
        Map<String, String> textsByName = new HashMap<>();
        byte[] buffer = new byte[1 << 16];
        for (int length; (length = client.getInputStream().read(buffer)) > 0; ) {
            String request = new String(buffer, 0, length, ISO_8859_1);
            NAMED_STATEMENT
                    .matcher(request)
                    .results()
                    .forEach(parse -> textsByName.putIfAbsent(parse.group(1), parse.group(2)));
            Trap armed = trap.get();
            if (armed != null
                    && findLastStatement(request, armed.function(), textsByName) >= 0
                    && trap.compareAndSet(armed, null)) {
                hit.set(armed.fault());
                isBroken.complete(true);
                if (armed.fault() == Fault.LATE_REQUEST) {
                    client.close();
                    get(mayDeliver);
                }
                int sent =
                        armed.fault() == Fault.LOST_COMMIT ? findLastStatement(request, "COMMIT", textsByName) : length;
                server.getOutputStream().write(buffer, 0, sent);
                return;
            }
            server.getOutputStream().write(buffer, 0, length);
        }
        server.close();
    }

    /** Returns where a request last sends or names a statement that contains a word, or -1. */
    private static int findLastStatement(String request, String word, Map<String, String> textsByName) {
        return textsByName.entrySet().stream()
                .filter(statement -> statement.getValue().contains(word))
                .mapToInt(statement -> request.lastIndexOf(statement.getKey()))
                .reduce(request.lastIndexOf(word), Math::max);
    }

    private void relayResponses(Socket server, Socket client, AtomicReference<Fault> hit) throws IOException {
        try (server;
                client) {
            byte[] buffer = new byte[1 << 16];
            for (int length; (length = server.getInputStream().read(buffer)) > 0; ) {
                if (hit.get() == null) {
                    client.getOutputStream().write(buffer, 0, length);
                } else if (new String(buffer, 0, length, ISO_8859_1).matches("(?s).*Z\0\0\0\5[IE]")) { // ReadyForQuery
                    if (hit.get() == Fault.PANIC) {
                        byte[] fields = "SPANIC\0C58030\0Mcould not fsync\0\0".getBytes(ISO_8859_1);
                        client.getOutputStream()
                                .write(ByteBuffer.allocate(5 + fields.length)
                                        .put((byte) 'E')
                                        .putInt(4 + fields.length)
                                        .put(fields)
                                        .array());
                    }
                    isAnswered.complete(true);
                    return;
                }
            }
        }
    }

    private interface SocketTask {
        void run() throws IOException;
    }

    private void spawn(SocketTask task) {
        new Thread(() -> {
                    try {
                        task.run();
                    } catch (IOException ignored) {
                        // One side has disconnected.
                    }
                })
                .start();
    }
}
