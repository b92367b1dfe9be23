package dev.muster.runtime.api.server;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.api.ApiDispatcher;
import dev.muster.runtime.api.ApiProblem;
import dev.muster.runtime.api.ApiRequest;
import dev.muster.runtime.api.ApiResponse;
import dev.muster.runtime.api.ApiSettings;
import dev.muster.runtime.memory.UnsentResponses;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.sharding.foundation.json.ProblemType;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Serves the requests of one connection, one after the other. All methods but {@link #execute} run on its event loop.
 *
 * <pre>{@code
 * IDLE -> READING -> HANDLING -> WRITING -> IDLE
 *            |          |           |
 *            |          v           |
 *            |       WATCHING       |
 *            |          v           |
 *            +-----> CLOSING <------+
 * }</pre>
 *
 * <p>A request that is refused while it is being read ends the connection, because it is not certain where the next one
 * begins. Closing a socket with unread input resets it, which can destroy the refusal before the client has read it. So
 * the connection first closes only its output, and discards input for a moment (RFC 9112, section 9.6).
 */
@SuppressWarnings("FutureReturnValueIgnored") // Nothing can be done if closing fails; writes are checked in send().
final class Connection extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = OneLineLogger.of(ApiServer.class);
    private static final Duration LINGER = Duration.ofSeconds(2);
    private static final Duration MAX_KEEP_ALIVE_INTERVAL = Duration.ofSeconds(15);
    private static final long MAX_TICK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final String KEEP_ALIVE_COMMENT = ": keep-alive\n\n";

    enum State {
        IDLE,
        READING,
        HANDLING,
        WRITING,
        WATCHING,
        CLOSING
    }

    private final SocketChannel channel;
    private final ApiDispatcher dispatcher;
    private final ApiSettings.Server settings;
    private final Quotas quotas;
    private final @Nullable InetAddress address;
    private final boolean isOverLimit;
    private final @Nullable SslHandler tls;
    private final RequestDecoder decoder = new RequestDecoder(this);

    private State state = State.IDLE;

    /** When the state was entered, or a write last began or ended. */
    private long sinceNanos = System.nanoTime();

    private int unfinishedWrites;
    private boolean isLastRequest;
    private boolean isDraining;
    private boolean isHead;
    private boolean supportsChunks;
    private @Nullable IncomingRequest incoming;
    private @Nullable WatchWriter watch;

    /** Takes over a new channel. If {@code isOverLimit} is set, its first request is refused. */
    Connection(
            SocketChannel channel,
            ApiDispatcher dispatcher,
            ApiSettings.Server settings,
            Quotas quotas,
            boolean isOverLimit,
            @Nullable SSLEngine engine) {
        this.channel = channel;
        this.dispatcher = dispatcher;
        this.settings = settings;
        this.quotas = quotas;
        this.address =
                channel.remoteAddress() == null ? null : channel.remoteAddress().getAddress();
        this.isOverLimit = isOverLimit;
        this.tls = engine == null ? null : new SslHandler(engine);
    }

    void start() {
        if (tls != null) {
            tls.setHandshakeTimeoutMillis(settings.transferTimeout().toMillis());
            channel.pipeline().addLast(tls);
        }
        channel.pipeline().addLast(decoder, new HttpResponseEncoder(), this);
        long shortestNanos = Math.min(
                settings.transferTimeout().toNanos(), settings.idleTimeout().toNanos());
        long tickNanos = Math.min(MAX_TICK_NANOS, shortestNanos / 4);
        Future<?> timer = channel.eventLoop()
                .scheduleWithFixedDelay(this::checkTimeout, tickNanos, tickNanos, TimeUnit.NANOSECONDS);
        channel.closeFuture().addListener(closed -> {
            timer.cancel(false);
            stopServing();
        });
    }

    State state() {
        return state;
    }

    /** Runs a task on the event loop, unless the server has stopped. May be called from any thread. */
    void execute(Runnable task) {
        try {
            channel.eventLoop().execute(() -> {
                try {
                    task.run();
                } catch (Throwable thrown) {
                    abort(thrown);
                }
            });
        } catch (RejectedExecutionException stopped) {
            LOG.debug("Dropped a response of the HTTP API, because its server has stopped");
        }
    }

    /** Called when the first byte of a request has arrived. */
    void beginRequest() {
        isHead = false;
        enter(State.READING);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        try {
            if (state == State.READING) {
                read((HttpObject) message);
            }
        } catch (ApiProblem problem) {
            refuse(problem);
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    private void read(HttpObject part) {
        IncomingRequest.requireDecoded(part);
        if (part instanceof HttpRequest head) {
            readHead(head);
        }
        if (part instanceof HttpContent content) {
            IncomingRequest request = Objects.requireNonNull(incoming);
            request.append(content.content());
            if (part instanceof LastHttpContent) {
                handle(request.toApiRequest(address, peerCertificates()));
            }
        }
    }

    private void readHead(HttpRequest head) {
        isHead = head.method().equals(HttpMethod.HEAD);
        if (isOverLimit) {
            throw new ApiProblem(ProblemType.OVERLOADED, "This node has reached its limit of connections.");
        }
        incoming = new IncomingRequest(
                head,
                dispatcher.settings().maxBodyBytes(),
                dispatcher.memory().bodies().open(address));
        supportsChunks = head.protocolVersion().equals(HttpVersion.HTTP_1_1);
        isLastRequest |= !supportsChunks || !HttpUtil.isKeepAlive(head);
        if (HttpUtil.is100ContinueExpected(head)) {
            channel.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
        }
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

    private void handle(ApiRequest request) {
        releaseIncoming();
        enter(State.HANDLING);
        dispatcher.dispatch(request, channel.eventLoop()).thenAccept(response -> execute(() -> onResponse(response)));
    }

    private void onResponse(ApiResponse response) {
        if (state != State.HANDLING) {
            return; // The client has disconnected.
        }
        ServerSentEvents events = response.events();
        if (events == null || isHead) {
            respond(dispatcher.countIfWatch(response));
        } else if (quotas.watches().tryAcquire(1)) {
            startWatch(dispatcher.countIfWatch(response), events);
        } else {
            respond(dispatcher.refuse(
                    new ApiProblem(ProblemType.OVERLOADED, "This node has reached its limit of open watches.")));
        }
    }

    private void refuse(ApiProblem problem) {
        LOG.debug("Refused a request from [{}]: {}", channel.remoteAddress(), problem.getMessage());
        releaseIncoming();
        isLastRequest = true;
        respond(dispatcher.refuse(problem));
    }

    private void respond(ApiResponse response) {
        byte[] body = response.body();
        HttpResponse message = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1,
                HttpResponseStatus.valueOf(response.status()),
                isHead ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(body));
        addHeaders(message, response);
        if (response.events() == null && response.status() != HttpResponseStatus.NO_CONTENT.code()) {
            message.headers().setInt(HttpHeaderNames.CONTENT_LENGTH, body.length);
        }
        enter(State.WRITING);
        send(message, body.length, () -> {
            if (isLastRequest) {
                closeGracefully();
            } else {
                enter(State.IDLE);
                resumeReading();
            }
        });
    }

    private void addHeaders(HttpResponse message, ApiResponse response) {
        response.headers().forEach(message.headers()::add);
        message.headers().add(HttpHeaderNames.DATE, HttpDate.now());
        if (isLastRequest) {
            message.headers().add(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
        }
    }

    private void startWatch(ApiResponse response, ServerSentEvents events) {
        WatchWriter writer = new WatchWriter(this);
        watch = writer;
        isLastRequest = true;
        enter(State.WATCHING);
        resumeReading();
        HttpResponse message = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
        addHeaders(message, response);
        HttpUtil.setTransferEncodingChunked(message, supportsChunks);
        send(message, 0, () -> events.open(null).subscribe(writer));
        if (isDraining || channel.isInputShutdown()) {
            endWatch();
        }
    }

    /** Writes to the open watch, if any, and runs {@code onWritten} when the socket has taken the text. */
    void writeEvent(String text, Runnable onWritten) {
        if (state == State.WATCHING) {
            byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
            send(new DefaultHttpContent(Unpooled.wrappedBuffer(bytes)), bytes.length, onWritten);
        }
    }

    void endWatch() {
        if (state == State.WATCHING) {
            stopServing();
            send(LastHttpContent.EMPTY_LAST_CONTENT, 0, this::closeGracefully);
        }
    }

    /** Writes a message. Whatever the socket does not take at once is charged to the memory budget. */
    private void send(HttpObject message, int bytes, Runnable onWritten) {
        ChannelFuture write = channel.writeAndFlush(message);
        UnsentResponses.Charge charge = dispatcher
                .memory()
                .unsent()
                .charge(
                        null,
                        write.isDone() ? 0 : bytes,
                        () -> execute(() -> disconnect("its unread response takes memory that others need")));
        if (unfinishedWrites++ == 0) {
            sinceNanos = System.nanoTime();
        }
        write.addListener(done -> {
            unfinishedWrites--;
            sinceNanos = System.nanoTime();
            charge.release();
            if (!done.isSuccess()) {
                abort(done.cause());
            } else if (channel.isOpen()) {
                onWritten.run();
            }
        });
    }

    private void checkTimeout() {
        if (unfinishedWrites > 0) {
            dispatcher.memory().unsent().reclaim();
        }
        Duration elapsed = Duration.ofNanos(System.nanoTime() - sinceNanos);
        if (elapsed.compareTo(timeLimit()) < 0) {
            return;
        }
        if (unfinishedWrites > 0) {
            disconnect("it has stopped reading");
        } else if (state == State.READING) {
            refuse(new ApiProblem(
                    ProblemType.REQUEST_TIMEOUT,
                    "A request must arrive within " + timeLimit().toMillis() + " ms of its first byte."));
        } else if (state == State.WATCHING) {
            writeEvent(KEEP_ALIVE_COMMENT, () -> {});
        } else if (state != State.HANDLING) { // The dispatcher has timeouts of its own.
            channel.close();
        }
    }

    private Duration timeLimit() {
        if (isOverLimit) {
            return LINGER;
        } else if (unfinishedWrites > 0) {
            return settings.transferTimeout();
        }
        return switch (state) {
            case READING, HANDLING, WRITING -> settings.transferTimeout();
            case IDLE -> settings.idleTimeout();
            case WATCHING -> Collections.min(List.of(MAX_KEEP_ALIVE_INTERVAL, settings.idleTimeout()));
            case CLOSING -> LINGER;
        };
    }

    /** Closes the connection as soon as no request is in progress. */
    void drain() {
        isDraining = true;
        isLastRequest = true;
        if (state == State.IDLE) {
            channel.close();
        } else {
            endWatch();
        }
    }

    /** A client may close its output and still wait for the response. */
    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            isLastRequest = true;
            if (state != State.HANDLING && state != State.WRITING) {
                channel.close();
            }
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
        abort(failure);
    }

    void abort(Throwable failure) {
        if (failure instanceof IOException || failure instanceof DecoderException) {
            // The message of a TLS failure may contain the bytes of a request.
            disconnect(Objects.requireNonNullElse(failure.getCause(), failure)
                    .getClass()
                    .getSimpleName());
        } else {
            LOG.warn("Failed to serve a connection to the HTTP API from [{}]", channel.remoteAddress(), failure);
            disconnect("internal error");
        }
    }

    private void disconnect(String reason) {
        LOG.debug("Disconnecting [{}] from the HTTP API: {}", channel.remoteAddress(), reason);
        // Bypasses TLS, which would first wait for the unsent bytes.
        ChannelHandlerContext first = channel.pipeline().firstContext();
        if (first != null) {
            first.close();
        }
    }

    private void closeGracefully() {
        stopServing();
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

    private void stopServing() {
        enter(State.CLOSING);
        releaseIncoming();
        WatchWriter ended = watch;
        if (ended != null) {
            watch = null;
            quotas.watches().release(1);
            ended.cancel();
        }
    }

    private void resumeReading() {
        ChannelHandlerContext context = channel.pipeline().context(decoder);
        if (context != null) {
            decoder.resume(context);
        }
    }

    private void releaseIncoming() {
        if (incoming != null) {
            incoming.release();
            incoming = null;
        }
    }

    private void enter(State next) {
        state = next;
        sinceNanos = System.nanoTime();
    }
}
