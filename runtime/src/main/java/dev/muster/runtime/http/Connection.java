package dev.muster.runtime.http;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.retry.Backoff;
import dev.muster.runtime.memory.RequestBodies;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.DateFormatter;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Serves the requests of one connection, one after the other. Its methods run on its event loop, unless noted.
 *
 * <pre>{@code
 * IDLE -> READING -> HANDLING -> WRITING -> IDLE
 *                       |         ^  |
 *                       v         |  v
 *                   STREAMING ----+ CLOSING
 * }</pre>
 *
 * <p>A request that is refused while it is being read ends the connection, because it is not certain where the next one
 * begins. Closing a socket with unread input resets it, which can destroy the refusal before the client has read it. So
 * the connection first closes only its output, and discards input for a moment (RFC 9112, section 9.6).
 *
 * <p>One timer serves all states. It is moved only to an earlier time, so a busy connection rarely touches it.
 */
@SuppressWarnings(
        "FutureReturnValueIgnored") // Nothing can be done if closing fails; writes are checked in whenWritten.
final class Connection extends ChannelInboundHandlerAdapter implements ResponseChannel, HttpServer.Client {
    private static final Logger LOG = OneLineLogger.of(HttpServer.class);
    private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long RECLAIM_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final Backoff PROBE_BACKOFF = Backoff.between(Duration.ofMillis(250), Duration.ofSeconds(64));
    private static final long NO_LIMIT = Long.MAX_VALUE;

    /** Netty copies what it is given to direct memory, so a large body is written in parts. */
    static final int SLICE_BYTES = 64 << 10;

    /** The limit on connections bounds heads of up to this cost. The rest is charged to the memory budget. */
    private static final int UNCHARGED_HEAD_COST = 12 << 10;

    enum State {
        IDLE,
        READING,
        HANDLING,
        WRITING,
        STREAMING,
        CLOSING
    }

    private final HttpServer server;
    private final SocketChannel channel;
    private final @Nullable InetAddress address;
    private final boolean isOverLimit;
    private final @Nullable SslHandler tls;
    private final RequestDecoder decoder;
    private final ResponseEncoder encoder = new ResponseEncoder();

    private final ChannelFutureListener onClosed = closed -> stop();

    private State state = State.IDLE;

    /** When the state was entered, or the last probe was sent. */
    private long sinceNanos = System.nanoTime();

    private @Nullable Future<?> timer;
    private long timerDueNanos;

    private boolean isLastRequest;
    private boolean isHead;
    private boolean supportsChunks;

    /** Whether the client is known to discard a pooled connection as soon as it receives anything there. */
    private boolean isWatchedWhileIdle;

    /** Whether reading cannot reveal a disconnect, because the input has ended or a pipelined request is waiting. */
    private volatile boolean isInputHidden;

    private RequestBodies.@Nullable Charge headCharge;
    private @Nullable RequestHead head;
    private @Nullable IncomingBody body;
    private @Nullable ConnectionResponder responder;

    /** Takes over a new channel. If {@code isOverLimit} is set, it has little time, and for one request only. */
    Connection(HttpServer server, SocketChannel channel, boolean isOverLimit, @Nullable SSLEngine engine) {
        this.server = server;
        this.channel = channel;
        this.address =
                channel.remoteAddress() == null ? null : channel.remoteAddress().getAddress();
        this.isOverLimit = isOverLimit;
        this.isLastRequest = isOverLimit;
        this.tls = engine == null ? null : new SslHandler(engine);
        this.decoder = new RequestDecoder(this, server.settings());
    }

    void start() {
        if (tls != null) {
            tls.setHandshakeTimeoutMillis(server.settings().requestTimeout().toMillis());
            channel.pipeline().addLast(tls);
        }
        channel.pipeline().addLast(decoder, encoder, this);
        channel.closeFuture().addListener(onClosed);
        enter(State.IDLE);
    }

    private void stop() {
        state = State.CLOSING;
        if (timer != null) {
            timer.cancel(false);
        }
        endRequest();
    }

    State state() {
        return state;
    }

    @Override
    public void execute(Runnable task) {
        HttpServer.execute(channel, () -> runGuarded(task));
    }

    private void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (Throwable thrown) {
            abort(thrown);
        }
    }

    /** Called when the first byte of a request has arrived. */
    void beginRequest() {
        server.onRequest();
        isHead = false;
        isInputHidden = channel.isInputShutdown();
        enter(State.READING);
    }

    /** Called when the request's head and trailers so far take {@code cost} bytes of memory. */
    void onHeadGrown(long cost) {
        if (cost > UNCHARGED_HEAD_COST) {
            if (headCharge == null) {
                headCharge = server.memory().bodies().open(address);
            }
            isLastRequest |= cost > 4 * UNCHARGED_HEAD_COST; // The decoder would keep the buffer that has grown.
            if (!headCharge.tryResize(cost - UNCHARGED_HEAD_COST)) {
                refuse(Refusal.noMemory());
            }
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        try {
            if (state == State.READING) {
                read((HttpObject) message);
            }
        } catch (Refusal refusal) {
            refuse(refusal);
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    private void read(HttpObject part) {
        // The failure's message is not passed on, because it quotes the input.
        Throwable failure = part.decoderResult().cause();
        if (failure != null) {
            throw failure instanceof TooLongFrameException
                    ? Refusal.headTooLarge(server.settings().maxHeadBytes())
                    : Refusal.malformed("The request is not valid HTTP/1.1.");
        }
        if (part instanceof HttpRequest request) {
            readHead(request);
        }
        if (part instanceof HttpContent content) {
            IncomingBody incoming = Objects.requireNonNull(body);
            incoming.append(content.content());
            if (part instanceof LastHttpContent) {
                serve(Objects.requireNonNull(head), incoming.bytes());
            }
        }
    }

    private void readHead(HttpRequest request) {
        isHead = request.method().equals(HttpMethod.HEAD);
        RequestHead parsed = HeadParser.parse(request, address, peerCertificates());
        head = parsed;
        body = new IncomingBody(
                HttpUtil.getContentLength(request, -1L),
                server.settings().maxBodyBytes(),
                server.service().admit(parsed, isOverLimit).open(address));
        isWatchedWhileIdle = isFromJdkClient(request.headers());
        supportsChunks = request.protocolVersion().equals(HttpVersion.HTTP_1_1);
        isLastRequest |= !supportsChunks || !HttpUtil.isKeepAlive(request);
        if (HttpUtil.is100ContinueExpected(request)) {
            channel.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
        }
    }

    /** An application can replace the agent of Muster's client, but not these other headers. */
    private static boolean isFromJdkClient(HttpHeaders headers) {
        return headers.get(HttpHeaderNames.USER_AGENT, "").startsWith("Java-http-client/")
                || (headers.contains("Muster-Timeout-Ms")
                        && headers.contains("Accept", "application/json, application/problem+json", false));
    }

    private List<X509Certificate> peerCertificates() {
        if (tls == null || !(tls.engine().getWantClientAuth() || tls.engine().getNeedClientAuth())) {
            return List.of();
        }
        try {
            return Arrays.stream(tls.engine().getSession().getPeerCertificates())
                    .map(X509Certificate.class::cast)
                    .toList();
        } catch (SSLPeerUnverifiedException noCertificate) {
            return List.of();
        }
    }

    private void serve(RequestHead request, byte[] content) {
        HttpService service = server.service();
        if (SocketHandshake.isUpgrade(request, service.socketPath())) {
            if (isOverLimit || !server.offers().admitsHandshake(request)) {
                throw Refusal.noSocket();
            }
            upgrade(request);
            return;
        }
        releaseInput(); // The service charges for what it keeps.
        ConnectionResponder created = new ConnectionResponder(this, server, /* isOnSocket= */ false);
        responder = created;
        enter(State.HANDLING);
        Response offer = server.offers().offerFor(request, created);
        if (offer == null) {
            service.serve(request, content, created);
        } else {
            created.send(offer);
        }
    }

    /** Hands the channel over, so that nothing of this object stays in memory. */
    private void upgrade(RequestHead request) {
        HttpResponse switching =
                new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.SWITCHING_PROTOCOLS);
        switching
                .headers()
                .set(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET)
                .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE)
                .set(HttpHeaderNames.SEC_WEBSOCKET_ACCEPT, SocketHandshake.accept(request));
        channel.writeAndFlush(switching);
        RequestBodies.Charge keptHead = headCharge;
        if (keptHead != null) {
            channel.closeFuture().addListener(closed -> keptHead.close());
        }
        headCharge = null;
        channel.closeFuture().removeListener(onClosed);
        stop();
        limitSendBuffer();
        SocketConnection socket = new SocketConnection(server, channel, request);
        socket.start();
        server.replace(channel, socket);
        channel.pipeline().remove(this).remove(encoder).remove(decoder);
    }

    /** The kernel would buffer megabytes, and report room so rarely that a slow reader would seem to have stalled. */
    private void limitSendBuffer() {
        if (channel.isOpen()) {
            channel.config().setSendBufferSize(SLICE_BYTES);
        }
    }

    void refuse(Refusal refusal) {
        LOG.debug("Refused a request from [{}]: {}", channel.remoteAddress(), refusal.getMessage());
        Response response = refusal.complete(server.service().refuse(refusal, head));
        releaseInput();
        isLastRequest = true;
        respond(response, () -> {});
    }

    @Override
    public void respond(Response response, Runnable onProgress) {
        HttpResponse message = createHead(response.status(), response.headers());
        boolean mayDescribeStream = isHead && response.body().length == 0;
        if (response.allowsBody() && !mayDescribeStream) {
            message.headers().setInt(HttpHeaderNames.CONTENT_LENGTH, response.body().length);
        }
        enter(State.WRITING);
        channel.write(message, channel.voidPromise());
        writeBody(isHead || !response.allowsBody() ? new byte[0] : response.body(), 0, onProgress);
    }

    /** Every response gets its framing headers here. */
    private HttpResponse createHead(int status, Map<String, String> headers) {
        HttpResponse message = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status));
        headers.forEach((name, value) -> message.headers().set(name, value.strip()));
        message.headers().remove(HttpHeaderNames.CONTENT_LENGTH);
        message.headers().set(HttpHeaderNames.DATE, DateFormatter.format(Date.from(Instant.now())));
        isLastRequest |= !server.keepsAlive() || !HttpUtil.isKeepAlive(message);
        if (isLastRequest) {
            message.headers().set("Connection", HttpHeaderValues.CLOSE);
        }
        return message;
    }

    private void writeBody(byte[] bytes, int offset, Runnable onProgress) {
        int length = Math.min(SLICE_BYTES, bytes.length - offset);
        if (offset + length == bytes.length) {
            writeLast(new DefaultLastHttpContent(Unpooled.wrappedBuffer(bytes, offset, length)));
        } else {
            writeChunk(bytes, offset, length, () -> {
                onProgress.run();
                execute(() -> writeBody(bytes, offset + length, onProgress)); // Lets other connections take a turn.
            });
        }
    }

    @Override
    public void writeChunk(byte[] bytes, int offset, int length, Runnable onWritten) {
        whenWritten(
                channel.writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(bytes, offset, length))),
                onWritten);
    }

    private void writeLast(LastHttpContent content) {
        whenWritten(channel.writeAndFlush(content), () -> {
            server.onRequest(); // Its client may send the next one at once.
            if (isLastRequest) {
                closeGracefully();
            } else {
                enter(State.IDLE);
                resumeReading();
            }
            endRequest();
            if (server.isDraining()) {
                closeIfIdle();
            }
        });
    }

    private void whenWritten(ChannelFuture write, Runnable onWritten) {
        if (!write.isDone() && state == State.WRITING) {
            checkWithin(RECLAIM_INTERVAL_NANOS);
        }
        write.addListener(done -> {
            if (!done.isSuccess()) {
                abort(done.cause());
            } else if (channel.isOpen()) {
                runGuarded(onWritten);
            }
        });
    }

    /** A stream is the last response, so that a load balancer can choose another node when its client reconnects. */
    @Override
    public void startStream(Map<String, String> headers, Runnable onWritten) {
        isLastRequest = true;
        isInputHidden = channel.isInputShutdown();
        limitSendBuffer();
        enter(State.STREAMING);
        resumeReading();
        HttpResponse message = createHead(HttpResponseStatus.OK.code(), headers);
        HttpUtil.setTransferEncodingChunked(message, supportsChunks);
        whenWritten(channel.writeAndFlush(message), onWritten);
    }

    @Override
    public void endStream() {
        enter(State.WRITING);
        writeLast(LastHttpContent.EMPTY_LAST_CONTENT);
    }

    /**
     * However long the connection has been idle, a request may be on its way. Its client could not tell a silent close
     * from a crash after the request has run, so the JDK's client, on which Muster's own is built, gets a
     * refusal in advance. Others would keep it in their pool, and take it for the response to a call after the restart.
     */
    @Override
    public void closeIfIdle() {
        if (state == State.IDLE && isWatchedWhileIdle) {
            isHead = false;
            refuse(Refusal.stopping());
        } else if (state == State.IDLE) {
            channel.close();
        }
    }

    /** A client may close its output and still wait for the response. */
    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            isLastRequest = true;
            if (state == State.HANDLING || state == State.WRITING || state == State.STREAMING) {
                onInputHidden();
            } else {
                channel.close();
            }
        }
    }

    @Override
    public boolean isInputHidden() {
        return isInputHidden;
    }

    void onInputHidden() {
        isInputHidden = true;
        armTimer();
    }

    private void enter(State next) {
        state = next;
        sinceNanos = System.nanoTime();
        armTimer();
    }

    /** Services have timeouts of their own, and so have the writers of streams. */
    private long timeLimitNanos() {
        ServerSettings settings = server.settings();
        return switch (state) {
            case IDLE -> isOverLimit ? LINGER_NANOS : settings.idleTimeout().toNanos();
            case READING ->
                isOverLimit ? LINGER_NANOS : settings.requestTimeout().toNanos();
            case HANDLING ->
                isInputHidden && encoder.hasNextInAdvance()
                        ? PROBE_BACKOFF.delayNanos(encoder.sentInAdvance() + 1)
                        : NO_LIMIT;
            case WRITING -> settings.responseTimeout().toNanos();
            case STREAMING -> NO_LIMIT;
            case CLOSING -> LINGER_NANOS;
        };
    }

    private void armTimer() {
        long limitNanos = timeLimitNanos();
        if (limitNanos != NO_LIMIT) {
            checkWithin(sinceNanos + limitNanos - System.nanoTime());
        }
    }

    private void checkWithin(long delayNanos) {
        long dueNanos = System.nanoTime() + delayNanos;
        if (!channel.isOpen() || (timer != null && timerDueNanos - dueNanos <= 0)) {
            return;
        } else if (timer != null) {
            timer.cancel(false);
        }
        timerDueNanos = dueNanos;
        timer = channel.eventLoop().schedule(() -> runGuarded(this::checkTimeout), delayNanos, TimeUnit.NANOSECONDS);
    }

    private void checkTimeout() {
        timer = null;
        long limitNanos = timeLimitNanos();
        if (System.nanoTime() - sinceNanos >= limitNanos) {
            switch (state) {
                case READING ->
                    refuse(Refusal.tooSlow(Duration.ofNanos(limitNanos).toMillis()));
                case HANDLING -> probe();
                case WRITING -> disconnect("it has stopped reading");
                case IDLE, STREAMING, CLOSING -> channel.close();
            }
            return;
        }
        if (state == State.WRITING) {
            server.memory().unsent().reclaim();
            checkWithin(RECLAIM_INTERVAL_NANOS);
        }
        armTimer();
    }

    /** If the client has gone, its machine answers this byte with a reset, and the next write fails. */
    private void probe() {
        whenWritten(channel.pipeline().context(encoder).writeAndFlush(encoder.nextInAdvance()), () -> {});
        enter(state);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
        abort(failure);
    }

    private void abort(Throwable failure) {
        disconnect(HttpServer.describeFailure(channel, failure));
    }

    @Override
    public void disconnect(String reason) {
        HttpServer.disconnect(channel, reason);
    }

    private void closeGracefully() {
        enter(State.CLOSING);
        if (channel.isInputShutdown()) {
            channel.close();
            return;
        }
        resumeReading();
        if (tls == null) {
            channel.shutdownOutput();
        } else {
            tls.closeOutbound().addListener(sent -> channel.shutdownOutput());
        }
    }

    private void resumeReading() {
        ChannelHandlerContext context = channel.pipeline().context(decoder);
        if (context != null) {
            decoder.resume(context);
        }
    }

    private void releaseInput() {
        head = null;
        if (body != null) {
            body.release();
            body = null;
        }
    }

    private void endRequest() {
        releaseInput();
        if (headCharge != null) {
            headCharge.close();
            headCharge = null;
        }
        ConnectionResponder ended = responder;
        if (ended != null) {
            responder = null;
            ended.ended().complete(null);
        }
    }
}
