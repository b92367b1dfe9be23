package dev.muster.runtime.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/** A client of an event stream that reads only when a test tells it to. HTTP/1.0 avoids chunked encoding. */
final class StreamSocket implements AutoCloseable {
    private static final int PATIENCE_MILLIS = 60_000;

    private final Socket socket = new Socket();
    private final BufferedReader reader;

    StreamSocket(int port, String path, String... headers) throws IOException {
        socket.setReceiveBufferSize(8 * 1024);
        socket.setSoTimeout(PATIENCE_MILLIS);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        StringBuilder request = new StringBuilder("GET " + path + " HTTP/1.0\r\nHost: localhost\r\n");
        for (String header : headers) {
            request.append(header).append("\r\n");
        }
        socket.getOutputStream().write((request + "\r\n").getBytes(UTF_8));
        reader = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8), 256);
    }

    /** Returns the rest of the next line that starts with a prefix. */
    String next(String prefix) throws IOException {
        long deadlineNanos = System.nanoTime() + PATIENCE_MILLIS * 1_000_000L;
        for (String line = reader.readLine();
                line != null && System.nanoTime() < deadlineNanos;
                line = reader.readLine()) {
            if (line.startsWith(prefix)) {
                return line.substring(prefix.length());
            }
        }
        throw new EOFException("no line started with " + prefix);
    }

    List<String> remainingLines() {
        return reader.lines().toList();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    /**
     * Holds many streams in a process of its own, so that they do not count toward the server's heap and descriptors.
     */
    public static void main(String[] arguments) throws IOException {
        List<StreamSocket> clients = new ArrayList<>();
        int count = Integer.parseInt(arguments[2]);
        while (clients.size() < count) {
            int first = clients.size();
            while (clients.size() < Math.min(count, first + 200)) {
                clients.add(new StreamSocket(Integer.parseInt(arguments[0]), arguments[1]));
            }
            for (StreamSocket client : clients.subList(first, clients.size())) {
                client.next("data: 0");
            }
        }
        System.out.println("open");
        for (StreamSocket client : clients) {
            client.next("data: 1");
        }
        System.out.println("updated");
    }
}
