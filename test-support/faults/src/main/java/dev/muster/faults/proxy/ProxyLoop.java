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
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The single event loop thread of the proxy. It accepts, reads and writes all connections with non-blocking I/O, and
 * runs tasks from other threads between iterations. {@link #callOnProxyThread} and {@link #close} may be called from
 * any thread.
 */
final class ProxyLoop implements AutoCloseable {
    /** While this many connections are open, further ones wait in the kernel's accept backlog. */
    static final int MAX_CONNECTIONS = 512;

    private static final int BACKLOG = 128;
    /** Kept small, so that a sender feels back-pressure soon after the proxy stops reading. */
    private static final int RECEIVE_BUFFER_BYTES = 128 * 1024;

    private static final long TIMEOUT_SECONDS = 10;
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final long ACCEPT_RETRY_NANOS = 100 * NANOS_PER_MILLI;

    /** The server socket that accepts connections on behalf of one node. */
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
     * Runs {@code task} on the proxy thread, waits for it and returns its result.
     *
     * @throws IllegalStateException if the proxy has stopped or does not run the task in time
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

    /** Starts accepting connections at the node's advertised address. */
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

    /** Resets all connections that were opened along either link. Must be called on the proxy thread. */
    void resetConnections(ProxyLink forward, ProxyLink reverse) {
        connections.stream()
                .filter(connection -> connection.wasOpenedAlong(forward) || connection.wasOpenedAlong(reverse))
                .forEach(ProxiedConnection::reset);
        completePendingCloses();
    }

    /**
     * Silences the connections that were opened along the link from the selected ports, and returns their number. Must
     * be called on the proxy thread.
     */
    int silenceConnections(ProxyLink link, IntPredicate sourcePorts) {
        List<ProxiedConnection> selected = connections.stream()
                .filter(connection -> connection.isOpen() && connection.wasOpenedAlong(link))
                .filter(connection -> sourcePorts.test(connection.sourcePort()))
                .toList();
        selected.forEach(ProxiedConnection::silence);
        return selected.size();
    }

    /** A registered channel closes its socket only during the next selection, so this forces one. */
    private void completePendingCloses() {
        try {
            selector.selectNow();
            selector.selectedKeys().clear();
        } catch (IOException failure) {
            lastError = failure.toString();
        }
    }

    /** Returns a human-readable list of all connections. Must be called on the proxy thread. */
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

    /** Rounds the timeout up to a whole millisecond, so that the loop never spins and is less than 1 ms late. */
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
            // Either the client has already disconnected or there are too many open files. The latter would recur
            // immediately, so back off.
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

    /** Resets all connections, stops listening and waits up to 10 seconds for the thread to exit. */
    @Override
    public void close() {
        isClosed = true;
        wakeUpSelector();
        ResourceCleanup.joinUninterruptibly(thread, TIMEOUT_SECONDS);
    }
}
