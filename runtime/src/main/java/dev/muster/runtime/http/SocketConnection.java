package dev.muster.runtime.http;

import dev.muster.membership.log.OneLineLogger;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.ContinuationWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.Utf8FrameValidator;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameEncoder;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A WebSocket that carries any number of requests to the server's {@link HttpService}, each as a {@link SocketMessage}.
 * Its methods run on its event loop.
 *
 * <p>A response is a series of binary messages, which begin with the id of the request, a space, a letter and a line
 * feed: H with the status and the headers, D with a part of the body, and then E, or A if it is aborted. Under the id
 * 0, P is a heartbeat, and C asks the client to send further requests elsewhere.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed write closes the channel.
final class SocketConnection extends ChannelInboundHandlerAdapter implements HttpServer.Client {
    /** So small that the limit on connections bounds the memory of unfinished messages. */
    static final int MAX_MESSAGE_BYTES = 16 << 10;

    static final int MAX_OPEN_REQUESTS = 256;

    private static final Logger LOG = OneLineLogger.of(HttpServer.class);
    private static final int SLICE_BYTES = 16 << 10;
    private static final byte[] NOTHING = new byte[0];

    private final HttpServer server;
    private final SocketChannel channel;
    private final RequestHead handshake;
    private final Map<Integer, Exchange> open = new HashMap<>(8);

    /** The exchanges that have a message to write, which is copied only when the channel has room. */
    private final Queue<Exchange> writing = new ArrayDeque<>(4);

    private @Nullable ByteArrayOutputStream unfinished;
    private long lastHeardNanos = System.nanoTime();
    private long lastUsedNanos = lastHeardNanos;
    private int unwrittenPings;
    private boolean closesWhenIdle;

    SocketConnection(HttpServer server, SocketChannel channel, RequestHead handshake) {
        this.server = server;
        this.channel = channel;
        this.handshake = SocketHandshake.withSharedHeaders(handshake);
    }

    void start() {
        channel.pipeline()
                .addLast(
                        new WebSocket13FrameEncoder(false),
                        new WebSocket13FrameDecoder(true, false, MAX_MESSAGE_BYTES),
                        new Utf8FrameValidator(),
                        this);
        long intervalNanos = server.settings().pingInterval().toNanos();
        Future<?> timer = channel.eventLoop()
                .scheduleWithFixedDelay(this::tick, intervalNanos, intervalNanos, TimeUnit.NANOSECONDS);
        channel.closeFuture().addListener(closed -> {
            timer.cancel(false);
            writing.clear();
            List.copyOf(open.values()).forEach(Exchange::end);
        });
    }

    /** A browser answers pings even while its page is frozen, but only a message shows the page that we are alive. */
    private void tick() {
        long nowNanos = System.nanoTime();
        ServerSettings settings = server.settings();
        lastUsedNanos = open.isEmpty() ? lastUsedNanos : nowNanos;
        if (unwrittenPings > 1
                || nowNanos - lastHeardNanos > settings.pingInterval().toNanos() * 3 / 2) {
            disconnect("it has gone silent");
        } else if (nowNanos - lastUsedNanos >= settings.idleTimeout().toNanos()) {
            close(WebSocketCloseStatus.NORMAL_CLOSURE, "");
        } else {
            unwrittenPings++;
            channel.write(new PingWebSocketFrame(), channel.voidPromise());
            channel.writeAndFlush(toFrame(0, 'P', NOTHING, 0, 0)).addListener(written -> unwrittenPings--);
            List.copyOf(open.values()).forEach(exchange -> exchange.abortIfLate(nowNanos));
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        try {
            if (channel.isOpen()) {
                read((WebSocketFrame) message);
            }
        } catch (Refusal refusal) {
            close(WebSocketCloseStatus.POLICY_VIOLATION, String.valueOf(refusal.getMessage()));
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    private void read(WebSocketFrame frame) {
        lastHeardNanos = frame.isFinalFragment() ? System.nanoTime() : lastHeardNanos;
        if (frame instanceof CloseWebSocketFrame) {
            close(WebSocketCloseStatus.NORMAL_CLOSURE, "");
        } else if (frame instanceof PingWebSocketFrame) {
            if (channel.isWritable()) {
                channel.writeAndFlush(new PongWebSocketFrame(frame.content().retain()));
            }
        } else if (!(frame instanceof PongWebSocketFrame)) {
            ByteArrayOutputStream message = frame instanceof ContinuationWebSocketFrame && unfinished != null
                    ? unfinished
                    : new ByteArrayOutputStream(frame.content().readableBytes());
            unfinished = frame.isFinalFragment() ? null : message;
            if (message.size() + frame.content().readableBytes() > MAX_MESSAGE_BYTES) {
                close(WebSocketCloseStatus.MESSAGE_TOO_BIG, "A message may have " + MAX_MESSAGE_BYTES + " bytes.");
                return;
            }
            message.writeBytes(ByteBufUtil.getBytes(frame.content()));
            if (frame.isFinalFragment()) {
                serve(SocketMessage.parse(message.toByteArray()));
            }
        }
    }

    private void serve(SocketMessage message) {
        Exchange known = open.get(message.id());
        if (message.method().equals(SocketMessage.CANCEL)) {
            if (known != null) {
                known.disconnect("it was canceled");
            }
            return;
        } else if (known != null || open.size() >= 2 * MAX_OPEN_REQUESTS) {
            throw Refusal.malformed("An id is in use, or too many responses have not been read.");
        }
        lastUsedNanos = System.nanoTime();
        server.onRequest();
        Exchange exchange = new Exchange(message.id());
        open.put(message.id(), exchange);
        if (open.size() > MAX_OPEN_REQUESTS) {
            exchange.responder.send(new Response(429, Map.of("Retry-After", "1"), NOTHING));
            return;
        }
        server.offers()
                .resolve(message, handshake)
                .thenAccept(request -> execute(() -> {
                    if (request.isEmpty()) {
                        exchange.responder.send(Response.USE_HTTP);
                    } else if (!exchange.responder.ended().isDone()) {
                        server.service().serve(request.get(), message.body(), exchange.responder);
                    }
                }));
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        execute(this::writeQueued);
    }

    private void writeQueued() {
        while (channel.isWritable() && !writing.isEmpty()) {
            writing.remove().writePending();
        }
    }

    private static WebSocketFrame toFrame(int id, char kind, byte[] bytes, int offset, int length) {
        return new BinaryWebSocketFrame(Unpooled.wrappedBuffer(
                Unpooled.wrappedBuffer((id + " " + kind + "\n").getBytes(StandardCharsets.US_ASCII)),
                Unpooled.wrappedBuffer(bytes, offset, length)));
    }

    @Override
    public void execute(Runnable task) {
        HttpServer.execute(channel, () -> {
            try {
                task.run();
            } catch (Throwable thrown) {
                abort(thrown);
            }
        });
    }

    @Override
    public void onKeepAliveEnded() {
        channel.writeAndFlush(toFrame(0, 'C', NOTHING, 0, 0));
    }

    @Override
    public void closeIfIdle() {
        closesWhenIdle = true;
        if (open.isEmpty()) {
            close(WebSocketCloseStatus.ENDPOINT_UNAVAILABLE, "");
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            disconnect("it has closed its connection");
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
        abort(failure);
    }

    private void abort(Throwable failure) {
        disconnect(HttpServer.describeFailure(channel, failure));
    }

    private void close(WebSocketCloseStatus status, String reason) {
        channel.writeAndFlush(new CloseWebSocketFrame(status, reason));
        disconnect(status.reasonText());
    }

    private void disconnect(String reason) {
        HttpServer.disconnect(channel, reason);
    }

    @SuppressWarnings("ArrayRecordComponent") // Messages are never compared.
    private record Pending(char kind, byte[] bytes, int offset, int length, Runnable onWritten) {}

    /** One request and its response, of which at most one message is waiting to be written. */
    private final class Exchange implements ResponseChannel {
        private final int id;
        private final ConnectionResponder responder = new ConnectionResponder(this, server, /* isOnSocket= */ true);

        private @Nullable Pending pending;
        private boolean isResponding;
        private long respondingSinceNanos;

        Exchange(int id) {
            this.id = id;
        }

        @Override
        public void execute(Runnable task) {
            SocketConnection.this.execute(task);
        }

        @Override
        public void respond(Response response, Runnable onProgress) {
            isResponding = true;
            respondingSinceNanos = System.nanoTime();
            byte[] body = response.allowsBody() ? response.body() : NOTHING;
            // A complete event stream is a refusal in disguise. The page has to see that, to try another node over
            // HTTP.
            boolean isRefusal =
                    response.headers().getOrDefault("Content-Type", "").startsWith("text/event-stream");
            writeHead(isRefusal ? 503 : response.status(), response.headers(), () -> writeBody(body, 0, onProgress));
        }

        private void writeBody(byte[] body, int offset, Runnable onProgress) {
            int length = Math.min(SLICE_BYTES, body.length - offset);
            if (length == 0) {
                endStream();
            } else {
                writeChunk(body, offset, length, () -> {
                    onProgress.run();
                    execute(() -> writeBody(body, offset + length, onProgress)); // Lets others take a turn.
                });
            }
        }

        @Override
        public void startStream(Map<String, String> headers, Runnable onWritten) {
            writeHead(200, Map.of("Content-Type", headers.getOrDefault("Content-Type", "")), onWritten);
        }

        /** A script must not see cookies, and could not store them. */
        private void writeHead(int status, Map<String, String> headers, Runnable onWritten) {
            StringBuilder head = new StringBuilder().append(status);
            headers.forEach((name, value) -> {
                if (!name.equalsIgnoreCase("Set-Cookie")) {
                    head.append('\n').append(name).append(": ").append(value);
                }
            });
            byte[] bytes = head.toString().getBytes(StandardCharsets.UTF_8);
            enqueue(new Pending('H', bytes, 0, bytes.length, onWritten));
        }

        @Override
        public void writeChunk(byte[] bytes, int offset, int length, Runnable onWritten) {
            enqueue(new Pending('D', bytes, offset, length, onWritten));
        }

        @Override
        public void endStream() {
            enqueue(new Pending('E', NOTHING, 0, 0, this::end));
        }

        /** Frees the response at once, but its place only when the client has been told. */
        @Override
        public void disconnect(String reason) {
            LOG.debug("Aborting a response on the socket of [{}]: {}", channel.remoteAddress(), reason);
            enqueue(new Pending('A', NOTHING, 0, 0, this::end));
            responder.ended().complete(null);
        }

        @Override
        public boolean isInputHidden() {
            return false;
        }

        void abortIfLate(long nowNanos) {
            if (isResponding
                    && nowNanos - respondingSinceNanos
                            > server.settings().responseTimeout().toNanos()) {
                disconnect("it has not been read in time");
            }
        }

        private void enqueue(Pending message) {
            if (!responder.ended().isDone()) {
                if (pending == null) {
                    writing.add(this);
                }
                pending = message;
                writeQueued();
            }
        }

        void writePending() {
            Pending message = Objects.requireNonNull(pending);
            pending = null;
            channel.writeAndFlush(toFrame(id, message.kind, message.bytes, message.offset, message.length))
                    .addListener(written -> {
                        if (written.isSuccess()) {
                            message.onWritten.run();
                        } else {
                            abort(written.cause());
                        }
                    });
        }

        void end() {
            open.remove(id, this);
            responder.ended().complete(null);
            if (closesWhenIdle && channel.isOpen()) {
                closeIfIdle();
            }
        }
    }
}
