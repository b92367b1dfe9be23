package dev.muster.runtime.http;

import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A listening socket that can stop without breaking the calls of clients that have just connected.
 *
 * <p>Closing a listening socket resets the connections that have not been accepted, whose clients may have sent a
 * request. And while the socket is registered with a selector, the JDK puts off the closing until the next selection,
 * so the kernel goes on queuing connections after {@code close()} has completed.
 */
final class Listener extends NioServerSocketChannel {
    /** Linux's default limit of the accept queue. */
    private static final int MAX_QUEUED_CONNECTIONS = 4096;

    /** Accepts the queued connections and closes the socket right behind them. Must not run on an event loop. */
    void stop(Duration timeout) throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        deregister().await(timeout.toMillis());
        while (javaChannel().isRegistered() && System.nanoTime() - deadlineNanos < 0) {
            Thread.sleep(1);
        }
        List<SocketChannel> queued = new ArrayList<>();
        try (var socket = javaChannel()) {
            for (SocketChannel next = socket.accept(); next != null; ) {
                queued.add(next);
                next = queued.size() < MAX_QUEUED_CONNECTIONS ? socket.accept() : null;
            }
        } finally {
            queued.forEach(accepted -> pipeline().fireChannelRead(new NioSocketChannel(this, accepted)));
            close().await(timeout.toMillis());
        }
    }
}
