package dev.muster.benchmarks.watch;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Stands in for many browsers. Each has its own connection with a stream of server-sent events, and one thread reads
 * them all, so that the clients leave most of the CPU time to the server.
 */
final class BrowserStreams implements AutoCloseable {
    /** How many streams may be waiting for their first event while more are opened. */
    private static final int MAX_OPENING = 100;

    private static final Pattern TICK = Pattern.compile("\\{\"sequence\":(\\d+),\"dueNanos\":(-?\\d+)}");

    private final Selector selector = Selector.open();
    private final List<SocketChannel> connections = new ArrayList<>();
    private final Semaphore opening = new Semaphore(MAX_OPENING);
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(8192);
    private final Thread reader = new Thread(this::readUntilInterrupted, "browser-streams");

    BrowserStreams() throws IOException {
        reader.setDaemon(true);
        reader.start();
    }

    /** Opens one stream for each subscriber at a loopback port, and returns when all have had their first event. */
    void open(int port, String path, List<Consumer<Tick>> subscribers) throws IOException, InterruptedException {
        byte[] request = ("GET " + path + " HTTP/1.1\r\nHost: localhost:" + port
                        + "\r\nAccept: text/event-stream\r\n\r\n")
                .getBytes(US_ASCII);
        for (Consumer<Tick> subscriber : subscribers) {
            awaitOpeningPermits(1);
            try {
                SocketChannel connection =
                        SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
                connections.add(connection);
                connection.write(ByteBuffer.wrap(request));
                connection
                        .configureBlocking(false)
                        .register(selector, SelectionKey.OP_READ, new EventParser(subscriber));
            } catch (IOException failure) {
                throw new IllegalStateException(
                        "Failed to open stream " + connections.size() + "; check the limit on open files (ulimit -n): "
                                + failure,
                        failure);
            }
            selector.wakeup();
        }
        awaitOpeningPermits(MAX_OPENING);
    }

    private void awaitOpeningPermits(int permits) throws InterruptedException {
        if (!opening.tryAcquire(permits, WatchNode.DELIVERY_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
            throw new IllegalStateException(
                    "Timed out waiting for a first event, with " + connections.size() + " streams open");
        }
    }

    private void readUntilInterrupted() {
        try (selector) {
            while (!Thread.currentThread().isInterrupted()) {
                selector.select(this::read);
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** A stream that ends early fails the run afterward, because its subscriber misses the next tick. */
    private void read(SelectionKey key) {
        try {
            if (((SocketChannel) key.channel()).read(buffer.clear()) < 0) {
                key.cancel();
            } else {
                ((EventParser) key.attachment()).accept(buffer.flip());
            }
        } catch (IOException failure) {
            key.cancel();
        }
    }

    @Override
    public void close() throws IOException {
        reader.interrupt();
        try {
            reader.join();
        } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
        }
        for (SocketChannel connection : connections) {
            connection.close();
        }
    }

    /** Finds ticks line by line. It skips the headers and chunk sizes, and relies on no event spanning two chunks. */
    private final class EventParser {
        private final Consumer<Tick> subscriber;
        private final StringBuilder line = new StringBuilder();
        private boolean isOpen;

        EventParser(Consumer<Tick> subscriber) {
            this.subscriber = subscriber;
        }

        void accept(ByteBuffer bytes) {
            while (bytes.hasRemaining()) {
                char next = (char) bytes.get();
                if (next == '\n') {
                    onLine();
                    line.setLength(0);
                } else {
                    line.append(next);
                }
            }
        }

        private void onLine() {
            if (line.indexOf("data:") != 0) {
                return;
            }
            Matcher tick = TICK.matcher(line);
            if (tick.find()) {
                subscriber.accept(new Tick(Long.parseLong(tick.group(1)), Long.parseLong(tick.group(2))));
                if (!isOpen) {
                    isOpen = true;
                    opening.release();
                }
            }
        }
    }
}
