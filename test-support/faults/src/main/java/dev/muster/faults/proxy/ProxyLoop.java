package dev.muster.faults.proxy;

import dev.muster.faults.machine.ResourceCleanup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The one thread of a proxy: accepts, reads, waits and writes without ever blocking on a connection, and carries out what
 * others ask of it between two rounds. {@link #callOnProxyThread} and {@link #close} may be called from any thread.
 */
final class ProxyLoop implements AutoCloseable {
    /** The most connections at a time; while there are so many, further ones wait in the backlog of the system. */
    static final int MAX_CONNECTIONS = 512;

    private static final int BACKLOG = 128;
    /** Small, so that a sender soon feels that nobody reads. */
    private static final int RECEIVE_BUFFER_BYTES = 128 * 1024;

    private static final long TIMEOUT_SECONDS = 10;
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final long ACCEPT_RETRY_NANOS = 100 * NANOS_PER_MILLI;

    /** A place where connections to one node are accepted. */
    private record Listener(ProxyRoutingTable.NodeAddresses addresses, ServerSocketChannel channel) {}

    private final ProxyRoutingTable routingTable;
    private final Selector selector;
    private final ByteBuffer scratch = ByteBuffer.allocateDirect(StreamFaults.MAX_CHUNK_BYTES);
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final List<SelectionKey> listenerKeys = new ArrayList<>();
    private final List<ProxiedConnection> connections = new ArrayList<>();
    private final Thread thread;
    private boolean isAcceptPaused;
    private long acceptRetryNanos;
    private volatile boolean isClosed;
    private volatile @Nullable String lastError;

    private ProxyLoop(ProxyRoutingTable routingTable, Selector selector) {
        this.routingTable = routingTable;
        this.selector = selector;
        this.thread = new Thread(this::run, "muster-proxy");
        this.acceptRetryNanos = System.nanoTime();
    }

    static ProxyLoop start(ProxyRoutingTable routingTable) throws IOException {
        ProxyLoop loop = new ProxyLoop(routingTable, Selector.open());
        loop.thread.setDaemon(true);
        loop.thread.start();
        return loop;
    }

    /**
     * Runs {@code task} in the thread of the proxy and returns its result once it is in force.
     *
     * @throws IllegalStateException if the proxy has ended
     */
    <T> T callOnProxyThread(Callable<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        tasks.add(() -> runAndComplete(task, result));
        wakeUpSelector();
        if (isClosed) {
            String detail = lastError == null ? "" : "; its last error was: " + lastError;
            result.completeExceptionally(new IllegalStateException("The proxy has stopped" + detail));
        }
        try {
            return result.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("Interrupted while waiting for the proxy thread", interrupted);
        } catch (TimeoutException timeout) {
            throw new IllegalStateException(
                    "The proxy thread did not respond within " + TIMEOUT_SECONDS + " s", timeout);
        } catch (ExecutionException failure) {
            throw failure.getCause() instanceof RuntimeException cause
                    ? cause
                    : new IllegalStateException(failure.getCause());
        }
    }

    private synchronized void wakeUpSelector() {
        if (selector.isOpen()) {
            selector.wakeup();
        }
    }

    private synchronized void closeSelector() {
        ResourceCleanup.closeQuietly(selector);
    }

    private static <T> void runAndComplete(Callable<T> task, CompletableFuture<T> result) {
        try {
            result.complete(task.call());
        } catch (Exception failure) {
            result.completeExceptionally(failure);
        }
    }

    /** Accepts connections to {@code addresses} from now on. */
    void listen(ProxyRoutingTable.NodeAddresses addresses) throws IOException {
        ServerSocketChannel channel = ServerSocketChannel.open();
        try {
            channel.setOption(StandardSocketOptions.SO_RCVBUF, RECEIVE_BUFFER_BYTES);
            channel.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            channel.bind(addresses.advertised(), BACKLOG);
            channel.configureBlocking(false);
            callOnProxyThread(() -> listenerKeys.add(
                    channel.register(selector, acceptInterestOps(), new Listener(addresses, channel))));
        } catch (IOException | RuntimeException failure) {
            channel.close();
            throw failure;
        }
    }

    /** Resets all connections whose opener sends by one of the two. In the thread of the proxy. */
    void resetConnections(ProxyLink forward, ProxyLink reverse) {
        connections.stream()
                .filter(connection -> connection.wasOpenedAlong(forward) || connection.wasOpenedAlong(reverse))
                .forEach(ProxiedConnection::reset);
        completePendingCloses();
    }

    /** A closed channel says goodbye only at the next selection. */
    private void completePendingCloses() {
        try {
            selector.selectNow();
            selector.selectedKeys().clear();
        } catch (IOException failure) {
            lastError = failure.toString();
        }
    }

    /** All connections, for a person. In the thread of the proxy. */
    String describe() {
        String problem = lastError == null ? "" : "\nlast error: " + lastError;
        return connections.size() + " connections" + (isAcceptPaused ? ", no more are accepted now" : "") + problem
                + connections.stream().map(connection -> "\n  " + connection).collect(Collectors.joining());
    }

    private void run() {
        try {
            while (!isClosed) {
                runOnce();
            }
        } catch (IOException | RuntimeException failure) {
            lastError = failure.toString();
        } finally {
            shutDown();
        }
    }

    private void runOnce() throws IOException {
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
        }
        long nowNanos = System.nanoTime();
        long waitNanos = Long.MAX_VALUE;
        for (ProxiedConnection connection : connections) {
            runOrReset(connection, () -> connection.pump(nowNanos));
            waitNanos = Math.min(waitNanos, connection.nanosUntilNextWrite(nowNanos));
        }
        connections.removeIf(ProxiedConnection::isEnded);
        updateAcceptInterest(nowNanos);
        select(isAcceptPaused ? Math.min(waitNanos, ACCEPT_RETRY_NANOS) : waitNanos);
        for (SelectionKey key : selector.selectedKeys()) {
            onKeyReady(key, System.nanoTime());
        }
        selector.selectedKeys().clear();
    }

    /** Wakes at the next millisecond: late by less than one, and never in a tight loop. */
    private void select(long waitNanos) throws IOException {
        if (waitNanos == 0) {
            selector.selectNow();
        } else if (waitNanos == Long.MAX_VALUE) {
            selector.select();
        } else {
            selector.select((waitNanos + NANOS_PER_MILLI - 1) / NANOS_PER_MILLI);
        }
    }

    private void onKeyReady(SelectionKey key, long nowNanos) {
        if (!key.isValid()) {
            return;
        }
        if (key.attachment() instanceof ProxiedConnection connection) {
            runOrReset(connection, () -> connection.onKeyReady(key, scratch, nowNanos));
        } else if (key.attachment() instanceof Listener listener) {
            accept(listener, nowNanos);
        }
    }

    private void runOrReset(ProxiedConnection connection, Runnable work) {
        try {
            work.run();
        } catch (RuntimeException failure) {
            lastError = connection + ": " + failure;
            connection.reset();
        }
    }

    private void accept(Listener listener, long nowNanos) {
        SocketChannel accepted = null;
        try {
            accepted = listener.channel().accept();
            if (accepted != null) {
                InetAddress from = ((InetSocketAddress) accepted.getRemoteAddress()).getAddress();
                connections.add(new ProxiedConnection(
                        selector, accepted, routingTable.route(from, listener.addresses()), nowNanos));
            }
        } catch (IOException failure) {
            // The opener has gone already, or there are too many open files: the second would come again at once.
            lastError = "Failed to accept a connection: " + failure;
            acceptRetryNanos = nowNanos + ACCEPT_RETRY_NANOS;
            ResourceCleanup.closeQuietly(accepted);
        }
    }

    private void updateAcceptInterest(long nowNanos) {
        boolean shouldPause = connections.size() >= MAX_CONNECTIONS || acceptRetryNanos - nowNanos > 0;
        if (shouldPause != isAcceptPaused) {
            isAcceptPaused = shouldPause;
            listenerKeys.forEach(listener -> listener.interestOps(acceptInterestOps()));
        }
    }

    private int acceptInterestOps() {
        return isAcceptPaused ? 0 : SelectionKey.OP_ACCEPT;
    }

    private void shutDown() {
        isClosed = true;
        connections.forEach(ProxiedConnection::reset);
        listenerKeys.forEach(listener -> ResourceCleanup.closeQuietly(listener.channel()));
        completePendingCloses();
        closeSelector();
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
        }
    }

    /** Resets all connections, stops listening and waits for the thread to end, at most 10 s. */
    @Override
    public void close() {
        isClosed = true;
        wakeUpSelector();
        ResourceCleanup.joinUninterruptibly(thread, TIMEOUT_SECONDS);
    }
}
