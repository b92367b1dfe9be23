package dev.muster.runtime.api.server;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.api.ApiDispatcher;
import dev.muster.runtime.api.ApiSettings;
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
 * An HTTP/1.1 server for an {@link ApiDispatcher}. A few event loops serve all connections, so neither a slow client
 * nor a slow entity holds a thread. Thread safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty's methods return futures for chaining.
public final class ApiServer implements AutoCloseable {
    private static final int MAX_EVENT_LOOPS = 8;
    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(2);

    private final ApiSettings settings;
    private final ApiDispatcher dispatcher;
    private final @Nullable Supplier<SSLEngine> tls;
    private final Quotas quotas;
    private final Map<Channel, Connection> connections = new ConcurrentHashMap<>();
    private final EventLoopGroup eventLoops;
    private final Channel listener;
    private final int port;

    private volatile boolean isDraining;

    /**
     * Starts to listen.
     *
     * @param tls creates the engine for each connection; null for plain HTTP
     * @throws IOException if the address cannot be bound
     */
    public ApiServer(
            ApiSettings settings, ApiDispatcher dispatcher, @Nullable Supplier<SSLEngine> tls, NodeThreads threads)
            throws IOException {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getByName(settings.host()), settings.port());
        this.settings = settings;
        this.dispatcher = dispatcher;
        this.tls = tls;
        this.quotas = Quotas.of(settings);
        // Netty 4.2 deprecates this class, but its replacement does not exist in 4.1.
        this.eventLoops = new NioEventLoopGroup(
                Math.min(MAX_EVENT_LOOPS, (Runtime.getRuntime().availableProcessors() + 1) / 2),
                threads.counted(new DefaultThreadFactory("muster-api-io", true)));
        ChannelFuture binding = new ServerBootstrap()
                .group(eventLoops)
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
            eventLoops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            throw binding.cause() instanceof IOException failure ? failure : new IOException(binding.cause());
        }
        this.listener = binding.channel();
        this.port = ((InetSocketAddress) listener.localAddress()).getPort();
    }

    /** Returns the port that was bound. */
    public int port() {
        return port;
    }

    private void accept(SocketChannel channel) {
        boolean isOverLimit = !quotas.connections().tryAcquire(1);
        Quota quota = isOverLimit ? quotas.refusedConnections() : quotas.connections();
        if (isOverLimit && !quota.tryAcquire(1)) {
            channel.close();
            return;
        }
        channel.closeFuture().addListener(closed -> {
            connections.remove(channel);
            quota.release(1);
        });
        Connection connection = new Connection(
                channel, dispatcher, settings.server(), quotas, isOverLimit, tls == null ? null : tls.get());
        connections.put(channel, connection);
        connection.start();
        if (isDraining) {
            connection.drain();
        }
    }

    /** Stops listening, closes idle connections and ends watches. Other connections close after their response. */
    public void beginDrain() {
        isDraining = true;
        listener.close().awaitUninterruptibly(FLUSH_TIMEOUT.toMillis());
        connections.values().forEach(connection -> connection.execute(connection::drain));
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
        eventLoops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(FLUSH_TIMEOUT.toMillis());
    }
}
