package dev.muster.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.entityapi.json.ProblemType;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** An HTTP server that answers each complete request with the next step of a script, and repeats the last step. */
final class FakeServer implements AutoCloseable {
    /** Closes the connection without a response. */
    static final Step DROP = Socket::close;
    /** Keeps the connection open and never responds. */
    static final Step FREEZE = socket -> {};

    private final ServerSocket listener;
    private final String scheme;
    private final List<Step> script;
    private final List<Received> received = new CopyOnWriteArrayList<>();
    private final Set<Socket> connections = ConcurrentHashMap.newKeySet();

    interface Step {
        void run(Socket socket) throws IOException;

        default Step then(Step next) {
            return socket -> {
                run(socket);
                next.run(socket);
            };
        }
    }

    record Received(String target, Map<String, String> headers, String body) {}

    FakeServer(Step... script) throws IOException {
        this(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()), "http", script);
    }

    FakeServer(ServerSocket listener, String scheme, Step... script) {
        this.listener = listener;
        this.scheme = scheme;
        this.script = List.of(script);
        startDaemon(this::accept);
    }

    static Step write(String text) {
        return socket -> socket.getOutputStream().write(text.getBytes(UTF_8));
    }

    static Step respond(int status, String contentType, String body) {
        return write("HTTP/1.1 " + status + " X\r\nContent-Type: " + contentType + "\r\nContent-Length: "
                + body.getBytes(UTF_8).length + "\r\n\r\n" + body);
    }

    static Step reply(String json) {
        return respond(200, "application/json\r\nMuster-Response: 1", json);
    }

    static Step problem(ProblemType type) {
        return problem(type.uri(), type.status(), type.outcome());
    }

    static Step problem(String type, int status, String outcome) {
        return respond(status, "application/problem+json", document(type, status, outcome));
    }

    static String document(String type, int status, String outcome) {
        return "{\"type\":\"" + type + "\",\"status\":" + status + ",\"outcome\":\"" + outcome
                + "\",\"detail\":\"why\"}";
    }

    /** Starts a stream of events, which ends when the connection is closed. */
    static Step stream(String events) {
        return write("HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n")
                .then(chunk("retry: 500\n\n" + events));
    }

    static Step chunk(String events) {
        return write(Integer.toHexString(events.getBytes(UTF_8).length) + "\r\n" + events + "\r\n");
    }

    String url() {
        return scheme + "://127.0.0.1:" + listener.getLocalPort();
    }

    List<Received> received() {
        return received;
    }

    int openConnections() {
        return connections.size();
    }

    /** Runs a step on every open connection. */
    void push(Step step) {
        for (Socket socket : connections) {
            try {
                step.run(socket);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private void accept() {
        try {
            while (true) {
                Socket socket = listener.accept();
                socket.setTcpNoDelay(true);
                connections.add(socket);
                startDaemon(() -> serve(socket));
            }
        } catch (IOException closed) {
            // The test has ended.
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            BufferedReader in =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1));
            for (Received request = read(in); request != null; request = read(in)) {
                record(request).run(socket);
            }
        } catch (IOException closed) {
            // The script or the client has closed the connection.
        } finally {
            connections.remove(socket);
        }
    }

    private synchronized Step record(Received request) {
        received.add(request);
        return script.get(Math.min(received.size(), script.size()) - 1);
    }

    private static Received read(BufferedReader in) throws IOException {
        String start = in.readLine();
        if (start == null || !start.endsWith(" HTTP/1.1")) {
            return null;
        }
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
            String[] header = line.split(": ", 2);
            headers.put(header[0], header[1]);
        }
        StringBuilder body = new StringBuilder();
        while (body.length() < Integer.parseInt(headers.getOrDefault("Content-Length", "0"))) {
            int next = in.read();
            if (next < 0) {
                return null;
            }
            body.append((char) next);
        }
        return new Received(start.split(" ", 3)[1], headers, body.toString());
    }

    private static void startDaemon(Runnable task) {
        Thread thread = new Thread(task, "fake-server");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        push(DROP);
    }
}
