package dev.muster.runtime.http;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.memory.HttpMemory;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * An HTTP/1.1 server with keep-alive and optional TLS. A few event loops serve all connections, so neither a slow
 * client nor a slow entity holds a thread. Thread safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty's methods return futures for chaining.
public final class HttpServer implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(HttpServer.class);

    private static final int MAX_EVENT_LOOPS = 8;

    /** How many connections beyond the limit stay open for one short request, which is normally refused. */
    private static final int MAX_EXCESS_CONNECTIONS = 256;

    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(2);

    /** A stopping server closes idle connections only after this long without a request, which might be crossing. */
    private static final Duration QUIET_PERIOD = Duration.ofMillis(300);

    private final ServerSettings settings;
    private final HttpService service;
    private final HttpMemory memory;
    private final @Nullable Supplier<SSLEngine> tls;
    private final SocketOffers offers;
    private final Quota admitted = new Quota();
    private final Quota excess = new Quota();
    private final Map<Channel, Client> connections = new ConcurrentHashMap<>();

    private volatile boolean keepsAlive = true;
    private volatile boolean isDraining;
    private volatile @Nullable EventLoopGroup eventLoops;
    private volatile @Nullable Listener listener;
    private volatile long lastRequestNanos = System.nanoTime() - QUIET_PERIOD.toNanos();

    /** An HTTP connection or a WebSocket. */
    interface Client {
        /** Runs a task on its event loop, where the other methods must run. */
        void execute(Runnable task);

        default void onKeepAliveEnded() {}

        void closeIfIdle();
    }

    /**
     * Creates a server that does not listen yet.
     *
     * @param tls creates the engine for each connection; null for plain HTTP
     */
    public HttpServer(
            ServerSettings settings,
            HttpService service,
            HttpMemory memory,
            NodeSockets sockets,
            @Nullable Supplier<SSLEngine> tls) {
        this.offers = new SocketOffers(settings.sockets(), service, sockets, () -> keepsAlive);
        this.settings = settings;
        this.service = service;
        this.memory = memory;
        this.tls = tls;
    }

    /**
     * Starts to listen, and returns the port that was bound.
     *
     * @throws IOException if the address cannot be bound
     */
    public int listen(String host, int port, NodeThreads threads, String threadName, boolean isDaemon)
            throws IOException {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getByName(host), port);
        // Netty 4.2 deprecates this class, but its replacement does not exist in 4.1.
        EventLoopGroup loops = new NioEventLoopGroup(
                Math.min(MAX_EVENT_LOOPS, (Runtime.getRuntime().availableProcessors() + 1) / 2),
                threads.counted(new DefaultThreadFactory(threadName, isDaemon)));
        eventLoops = loops;
        ChannelFuture binding = new ServerBootstrap()
                .group(loops)
                .channelFactory((ChannelFactory<Listener>) Listener::new)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childOption(ChannelOption.RCVBUF_ALLOCATOR, new AdaptiveRecvByteBufAllocator(512, 2048, 16 << 10))
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        accept(channel);
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        if (!binding.isSuccess()) {
            close();
            throw binding.cause() instanceof IOException failure ? failure : new IOException(binding.cause());
        }
        listener = (Listener) binding.channel();
        return ((InetSocketAddress) binding.channel().localAddress()).getPort();
    }

    private void accept(SocketChannel channel) {
        boolean isOverLimit = !admitted.tryAcquire(settings.maxConnections().getAsLong());
        if (isOverLimit && !excess.tryAcquire(MAX_EXCESS_CONNECTIONS)) {
            channel.close();
            return;
        }
        channel.closeFuture().addListener(closed -> {
            connections.remove(channel);
            (isOverLimit ? excess : admitted).release();
        });
        Connection connection = new Connection(this, channel, isOverLimit, tls == null ? null : tls.get());
        connections.put(channel, connection);
        onRequest();
        connection.start();
        if (isDraining) {
            connection.closeIfIdle();
        }
    }

    void replace(Channel channel, Client successor) {
        connections.replace(channel, successor);
    }

    void onRequest() {
        long nowNanos = System.nanoTime();
        if (nowNanos - lastRequestNanos > QUIET_PERIOD.toNanos() / 16) { // Spares the other event loops' caches.
            lastRequestNanos = nowNanos;
        }
    }

    static void execute(Channel channel, Runnable task) {
        try {
            channel.eventLoop().execute(task);
        } catch (RejectedExecutionException stopped) {
            LOG.debug("Dropped an HTTP response, because its server has stopped");
        }
    }

    /** Returns the reason for a disconnect, and logs the failure unless the client has caused it. */
    static String describeFailure(Channel channel, Throwable failure) {
        if (failure instanceof IOException || failure instanceof DecoderException) {
            // The message of a TLS failure may contain the bytes of a request.
            return Objects.requireNonNullElse(failure.getCause(), failure)
                    .getClass()
                    .getSimpleName();
        }
        LOG.warn("Failed to serve an HTTP connection from [{}]", channel.remoteAddress(), failure);
        return "internal error";
    }

    static void disconnect(Channel channel, String reason) {
        LOG.debug("Disconnecting the HTTP client [{}]: {}", channel.remoteAddress(), reason);
        // Bypasses TLS, which would first wait for the unsent bytes.
        ChannelHandlerContext first = channel.pipeline().firstContext();
        if (first != null) {
            first.close();
        }
    }

    SocketOffers offers() {
        return offers;
    }

    ServerSettings settings() {
        return settings;
    }

    HttpService service() {
        return service;
    }

    HttpMemory memory() {
        return memory;
    }

    boolean isDraining() {
        return isDraining;
    }

    boolean keepsAlive() {
        return keepsAlive;
    }

    /** From now on, closes each connection after its next response, so that its client moves to another node. */
    public void endKeepAlive() {
        if (keepsAlive) {
            keepsAlive = false;
            connections.values().forEach(connection -> connection.execute(connection::onKeepAliveEnded));
        }
    }

    /**
     * Stops listening, and goes on serving the open connections until their clients have moved, for at most two seconds.
     * Then closes those that are idle, with a refusal for a request that may be on its way. The others close after
     * their response.
     */
    public void beginDrain() throws InterruptedException {
        Listener bound = listener;
        if (bound != null && bound.isOpen()) { // This comes first, because clients reconnect when keep-alive ends.
            try {
                bound.stop(FLUSH_TIMEOUT);
            } catch (IOException e) {
                LOG.warn("Failed to accept the last connections of a stopping HTTP server", e);
            }
        }
        endKeepAlive();
        long startNanos = System.nanoTime();
        while (!connections.isEmpty()
                && System.nanoTime() - lastRequestNanos < QUIET_PERIOD.toNanos()
                && System.nanoTime() - startNanos < FLUSH_TIMEOUT.toNanos()) {
            Thread.sleep(QUIET_PERIOD.toMillis() / 10);
        }
        isDraining = true;
        connections.values().forEach(connection -> connection.execute(connection::closeIfIdle));
    }

    /** Gives the clients up to two seconds to read the last responses. */
    public void awaitDrained() throws InterruptedException {
        long deadlineNanos = System.nanoTime() + FLUSH_TIMEOUT.toNanos();
        for (Channel channel : connections.keySet()) {
            channel.closeFuture().await(Math.max(0, deadlineNanos - System.nanoTime()), TimeUnit.NANOSECONDS);
        }
    }

    /** Closes all connections and stops the threads. */
    @Override
    public void close() {
        EventLoopGroup loops = eventLoops;
        if (loops != null) {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(FLUSH_TIMEOUT.toMillis());
        }
    }
}
