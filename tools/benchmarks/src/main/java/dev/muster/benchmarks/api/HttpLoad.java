package dev.muster.benchmarks.api;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.HdrHistogram.Histogram;

/**
 * A closed-loop HTTP load on one thread: each kept-alive connection sends its next request when it has the previous
 * response. It parses as little as it can, to leave the processors to the server.
 */
final class HttpLoad {
    private static final long RESPONSE_TIMEOUT_MILLIS = 30_000;

    private HttpLoad() {}

    /** The histogram has one value for each request. */
    record Result(Histogram latencyNanos, double requestsPerSecond) {}

    /** Sends requests, each chosen at random. Throws {@link IllegalStateException} unless all get a balance. */
    static Result run(int port, List<byte[]> requests, int connections, Duration duration) throws IOException {
        Histogram latencies = new Histogram(3);
        SplittableRandom random = new SplittableRandom(1);
        List<Client> clients = new ArrayList<>();
        try (Selector selector = Selector.open()) {
            for (int index = 0; index < connections; index++) {
                clients.add(new Client(port, selector));
            }
            long startNanos = System.nanoTime();
            for (Client client : clients) {
                client.send(requests.get(random.nextInt(requests.size())));
            }
            int busyClients = connections;
            while (busyClients > 0) {
                if (selector.select(RESPONSE_TIMEOUT_MILLIS) == 0) {
                    throw new IllegalStateException("The server on port " + port + " stopped responding");
                }
                for (SelectionKey key : selector.selectedKeys()) {
                    Client client = (Client) key.attachment();
                    if (client.readResponse()) {
                        long nowNanos = System.nanoTime();
                        latencies.recordValue(nowNanos - client.sentNanos);
                        if (nowNanos - startNanos < duration.toNanos()) {
                            client.send(requests.get(random.nextInt(requests.size())));
                        } else {
                            busyClients--;
                        }
                    }
                }
                selector.selectedKeys().clear();
            }
            return new Result(latencies, latencies.getTotalCount() / ((System.nanoTime() - startNanos) / 1e9));
        } finally {
            for (Client client : clients) {
                client.channel.close();
            }
        }
    }

    private static final class Client {
        private final SocketChannel channel;
        private final ByteBuffer input = ByteBuffer.allocate(8192);
        private long sentNanos;

        Client(int port, Selector selector) throws IOException {
            channel = SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
            channel.configureBlocking(false).register(selector, SelectionKey.OP_READ, this);
        }

        void send(byte[] request) throws IOException {
            input.clear();
            sentNanos = System.nanoTime();
            if (channel.write(ByteBuffer.wrap(request)) < request.length) {
                throw new AssertionError("an empty socket buffer did not take a small request");
            }
        }

        /** Returns whether the response is complete. Its body is one flat JSON object, which may be sent in chunks. */
        boolean readResponse() throws IOException {
            if (channel.read(input) < 0) {
                throw new IllegalStateException("The server closed a connection");
            }
            String text = new String(input.array(), 0, input.position(), StandardCharsets.ISO_8859_1);
            boolean isComplete = text.endsWith("}") ? !text.contains("chunked") : text.endsWith("\r\n0\r\n\r\n");
            boolean isFailure = text.contains("\r\n") && !text.startsWith("HTTP/1.1 200");
            if (isFailure || (isComplete && !text.contains("\"cents\":"))) {
                throw new IllegalStateException("Expected a balance, but got: " + text);
            }
            return isComplete;
        }
    }
}
