package dev.muster.spring.sse;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.runtime.http.EventSink;
import dev.muster.runtime.web.EventWriter;
import dev.muster.runtime.web.ServerSentEvent;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.runtime.web.StreamClient;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.core.ResolvableType;
import org.springframework.http.MediaType;
import org.springframework.http.ReactiveHttpOutputMessage;
import org.springframework.http.codec.HttpMessageWriter;
import org.springframework.http.codec.ServerCodecConfigurer;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.web.reactive.config.WebFluxConfigurer;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import org.springframework.web.server.WebSession;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxSink;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/**
 * Writes {@link ServerSentEvents} for WebFlux. As a message writer, it also serves those inside a {@code Mono}, a
 * {@code ResponseEntity} or a {@code ServerResponse}.
 */
public final class ReactiveEventsWriter implements HttpMessageWriter<ServerSentEvents>, WebFluxConfigurer, WebFilter {
    private static final String EXCHANGE = ReactiveEventsWriter.class.getName() + ".exchange";

    private final ClientStreams streams;
    private final ReactiveSessions sessions;

    ReactiveEventsWriter(ClientStreams streams, ReactiveSessions sessions) {
        this.streams = streams;
        this.sessions = sessions;
    }

    /** WebFlux does not pass the exchange to a message writer. This filter is unordered, so it follows Spring Security's. */
    @Override
    public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
        return chain.filter(exchange).contextWrite(context -> context.put(EXCHANGE, exchange));
    }

    @Override
    public void configureHttpMessageCodecs(ServerCodecConfigurer codecs) {
        codecs.customCodecs().register(this);
    }

    @Override
    public List<MediaType> getWritableMediaTypes() {
        return List.of(MediaType.TEXT_EVENT_STREAM);
    }

    /** Accepts every media type, because the JSON encoder would otherwise serialize the object itself. */
    @Override
    public boolean canWrite(ResolvableType type, @Nullable MediaType mediaType) {
        return ServerSentEvents.class.isAssignableFrom(type.toClass());
    }

    @Override
    public Mono<Void> write(
            Publisher<? extends ServerSentEvents> body,
            ResolvableType type,
            @Nullable MediaType mediaType,
            ReactiveHttpOutputMessage message,
            Map<String, Object> hints) {
        return Mono.from(body).flatMap(source -> send(source, new StreamClient(name -> null, name -> null), message));
    }

    @Override
    public Mono<Void> write(
            Publisher<? extends ServerSentEvents> body,
            ResolvableType actualType,
            ResolvableType type,
            @Nullable MediaType mediaType,
            ServerHttpRequest request,
            ServerHttpResponse response,
            Map<String, Object> hints) {
        return Mono.from(body).flatMap(source -> send(source, request, response));
    }

    /** Streams events as the body of a response. */
    public Mono<Void> send(ServerSentEvents source, ServerHttpRequest request, ServerHttpResponse response) {
        return send(
                source, new StreamClient(request.getHeaders()::getFirst, request.getQueryParams()::getFirst), response);
    }

    private Mono<Void> send(ServerSentEvents source, StreamClient client, ReactiveHttpOutputMessage response) {
        return Mono.deferContextual(context ->
                        context.hasKey(EXCHANGE) ? sessions.find(context.get(EXCHANGE)) : Mono.<WebSession>empty())
                .flatMap(session -> open(source, client, sessions.checkOf(session)))
                .switchIfEmpty(open(source, client, null))
                .flatMap(events -> send(events, response));
    }

    private Mono<Flow.Publisher<ServerSentEvent>> open(
            ServerSentEvents source, StreamClient client, @Nullable Callable<CompletionStage<Boolean>> sessionCheck) {
        Mono<Flow.Publisher<ServerSentEvent>> opened =
                Mono.fromSupplier(() -> streams.open(source, client, sessionCheck));
        return StreamClient.mayBlock(source) ? opened.subscribeOn(Schedulers.fromExecutor(streams.pool())) : opened;
    }

    private Mono<Void> send(Flow.Publisher<ServerSentEvent> events, ReactiveHttpOutputMessage response) {
        ClientStreams.HEADERS.forEach(response.getHeaders()::set);
        response.getHeaders().setContentType(new MediaType(MediaType.TEXT_EVENT_STREAM, UTF_8));
        Sinks.Empty<Void> aborted = Sinks.empty();
        Flux<byte[]> chunks = Flux.create(sink -> {
            EventWriter stream = streams.create(new ReactiveSink(sink, aborted));
            sink.onDispose(stream::onDisconnected);
            sink.onRequest(count -> stream.drain());
            stream.start(events);
        });
        return response.writeAndFlushWith(
                        chunks.map(bytes -> Mono.just(response.bufferFactory().wrap(bytes))))
                // A client that leaves is the normal end of a stream, so the application's error handlers do not see
                // it.
                .onErrorComplete(failure -> response.isCommitted())
                // Completing the chunks would wait for a write that is in progress, so an abort cancels the write.
                .or(aborted.asMono());
    }

    private record ReactiveSink(FluxSink<byte[]> sink, Sinks.Empty<Void> aborted) implements EventSink {
        @Override
        public boolean isReady() {
            return sink.requestedFromDownstream() > 0;
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            sink.next(Arrays.copyOfRange(bytes, offset, offset + length));
        }

        @Override
        public void end(Ending ending) {
            switch (ending) {
                case COMPLETED -> sink.complete();
                case ABORTED -> aborted.emitEmpty(Sinks.EmitFailureHandler.FAIL_FAST);
                // Only a failure makes the web server close the connection.
                case STALLED ->
                    aborted.emitError(
                            new IOException("the client has stopped reading its event stream, and is disconnected"),
                            Sinks.EmitFailureHandler.FAIL_FAST);
            }
        }
    }
}
