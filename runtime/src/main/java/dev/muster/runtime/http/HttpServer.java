package dev.muster.runtime.http;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.memory.HttpMemory;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP/1.1 server with keep-alive and optional TLS. A few event loops serve all connections, so neither a slow
 * client nor a slow entity holds a thread. Thread safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty's methods return futures for chaining.
public final class HttpServer implements AutoCloseable {
    private static final int MAX_EVENT_LOOPS = 8;

    /** How many connections beyond the limit stay open for one short request, which is normally refused. */
    private static final int MAX_EXCESS_CONNECTIONS = 256;

    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(2);

    private final ServerSettings settings;
    private final HttpService service;
    private final HttpMemory memory;
    private final @Nullable Supplier<SSLEngine> tls;
    private final Quota admitted = new Quota();
    private final Quota excess = new Quota();
    private final Map<Channel, Connection> connections = new ConcurrentHashMap<>();

    private volatile boolean keepsAlive = true;
    private volatile boolean isDraining;
    private volatile @Nullable EventLoopGroup eventLoops;
    private volatile @Nullable Channel listener;

    /**
     * Creates a server that does not listen yet.
     *
     * @param tls creates the engine for each connection; null for plain HTTP
     */
    public HttpServer(
            ServerSettings settings, HttpService service, HttpMemory memory, @Nullable Supplier<SSLEngine> tls) {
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
                .channel(NioServerSocketChannel.class)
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
        listener = binding.channel();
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
        connection.start();
        if (isDraining) {
            connection.closeIfIdle();
        }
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

    boolean keepsAlive() {
        return keepsAlive;
    }

    /** From now on, closes each connection after its next response, so that its client moves to another node. */
    public void endKeepAlive() {
        keepsAlive = false;
    }

    /** Stops listening and closes idle connections. The others close after their response. */
    public void beginDrain() {
        endKeepAlive();
        isDraining = true;
        Channel bound = listener;
        if (bound != null) {
            bound.close().awaitUninterruptibly(FLUSH_TIMEOUT.toMillis());
        }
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
