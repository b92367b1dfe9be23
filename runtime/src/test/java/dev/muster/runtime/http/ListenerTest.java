package dev.muster.runtime.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class ListenerTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final EventLoopGroup loops = new NioEventLoopGroup(1);

    private static final class Echo extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            Object unused = context.writeAndFlush(message);
        }
    }

    @AfterEach
    void stop() {
        Object unused = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    @Test
    void a_stop_serves_a_connection_that_was_still_queued_and_refuses_later_ones() throws Exception {
        InetAddress host = InetAddress.getLoopbackAddress();
        Listener listener = (Listener) new ServerBootstrap()
                .group(loops)
                .channelFactory((ChannelFactory<Listener>) Listener::new)
                .option(ChannelOption.AUTO_READ, false) // Accepts nothing, like an event loop that gets no CPU.
                .childHandler(new Echo())
                .bind(host, 0)
                .sync()
                .channel();
        int port = listener.localAddress().getPort();
        try (Socket queued = new Socket(host, port)) {
            queued.setSoTimeout((int) PATIENCE.toMillis());
            queued.getOutputStream().write(7);

            listener.stop(PATIENCE);

            assertThatThrownBy(() -> new Socket(host, port).close()).isInstanceOf(ConnectException.class);
            assertThat(queued.getInputStream().read()).isEqualTo(7);
        }
    }
}
