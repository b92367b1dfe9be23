package dev.muster.runtime.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A proxy for version 4 of Cassandra's native protocol. It forwards only so many of the statements that contain a text,
 * and answers the others with an error.
 */
public final class CassandraStatementLimiter implements AutoCloseable {
    private static final int HEADER_BYTES = 9;
    private static final int STREAM_OFFSET = 2;
    private static final int LENGTH_OFFSET = 5;
    private static final byte RESPONSE_VERSION = (byte) 0x84;
    private static final byte ERROR_OPCODE = 0;
    private static final int INVALID_QUERY = 0x2200;
    private static final byte[] MESSAGE = "the power is off".getBytes(ISO_8859_1);

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Map<String, AtomicInteger> remaining = new ConcurrentHashMap<>();

    public CassandraStatementLimiter(InetSocketAddress target) throws IOException {
        runUntilClosed(() -> {
            Socket client = listener.accept();
            Socket server = new Socket(target.getAddress(), target.getPort());
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
            runUntilClosed(() -> forwardRequest(client, server), client, server);
            runUntilClosed(() -> write(client, readFrame(server)), client, server);
        });
    }

    public String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    public void limit(String text, int allowed) {
        remaining.put(text, new AtomicInteger(allowed));
    }

    public void removeLimits() {
        remaining.clear();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdown();
    }

    private void forwardRequest(Socket client, Socket server) throws IOException {
        byte[] frame = readFrame(client);
        String text = new String(frame, ISO_8859_1);
        if (remaining.entrySet().stream()
                .anyMatch(limit ->
                        text.contains(limit.getKey()) && limit.getValue().getAndDecrement() <= 0)) {
            write(client, errorFor(frame));
        } else {
            write(server, frame);
        }
    }

    private static byte[] errorFor(byte[] request) {
        int bodyBytes = Integer.BYTES + Short.BYTES + MESSAGE.length;
        return ByteBuffer.allocate(HEADER_BYTES + bodyBytes)
                .put(RESPONSE_VERSION)
                .put((byte) 0)
                .put(request, STREAM_OFFSET, Short.BYTES)
                .put(ERROR_OPCODE)
                .putInt(bodyBytes)
                .putInt(INVALID_QUERY)
                .putShort((short) MESSAGE.length)
                .put(MESSAGE)
                .array();
    }

    private static byte[] readFrame(Socket from) throws IOException {
        DataInputStream in = new DataInputStream(from.getInputStream());
        byte[] header = new byte[HEADER_BYTES];
        in.readFully(header);
        byte[] frame =
                Arrays.copyOf(header, HEADER_BYTES + ByteBuffer.wrap(header).getInt(LENGTH_OFFSET));
        in.readFully(frame, HEADER_BYTES, frame.length - HEADER_BYTES);
        return frame;
    }

    private static void write(Socket to, byte[] frame) throws IOException {
        synchronized (to) {
            to.getOutputStream().write(frame);
        }
    }

    /** Repeats a step until a socket is closed, and then closes the given ones. */
    private void runUntilClosed(Step step, Socket... sockets) {
        Future<?> unused = threads.submit(() -> {
            try {
                while (true) {
                    step.run();
                }
            } finally {
                for (Socket socket : sockets) {
                    socket.close();
                }
            }
        });
    }

    private interface Step {
        void run() throws IOException;
    }
}
