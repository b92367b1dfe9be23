package dev.muster.spring.api;

import static java.util.Objects.requireNonNullElse;

import dev.muster.entityapi.json.ProblemType;
import dev.muster.runtime.api.ApiDispatcher;
import dev.muster.runtime.api.ApiHandler;
import dev.muster.runtime.api.ApiProblem;
import dev.muster.runtime.api.ApiRequest;
import dev.muster.runtime.api.ApiResponse;
import dev.muster.runtime.api.Caller;
import dev.muster.runtime.memory.RequestBodies;
import dev.muster.runtime.memory.UnsentResponses;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.spring.sse.ReactiveEventsWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.security.Principal;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.springframework.context.ApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.http.server.reactive.SslInfo;
import org.springframework.web.cors.reactive.CorsUtils;
import org.springframework.web.reactive.HandlerMapping;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebHandler;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Adapts WebFlux to an {@link ApiHandler}. */
final class ReactiveApiMapping implements HandlerMapping, Ordered {
    private static final WebHandler ALREADY_SERVED = exchange -> Mono.empty();

    private final ApiMount mount;
    private final ReactiveEventsWriter eventsWriter;
    private final PrincipalContexts contexts;
    private final ApplicationContext context;

    ReactiveApiMapping(
            ApiMount mount, ReactiveEventsWriter eventsWriter, PrincipalContexts contexts, ApplicationContext context) {
        this.mount = mount;
        this.eventsWriter = eventsWriter;
        this.contexts = contexts;
        this.context = context;
    }

    @Override
    public int getOrder() {
        return ApiMount.MAPPING_ORDER;
    }

    @Override
    public Mono<Object> getHandler(ServerWebExchange exchange) {
        ApiHandler api = mount.handler();
        String path = mount.toApiPath(
                exchange.getRequest().getPath().pathWithinApplication().value());
        // A separate management port has a child context, whose dispatcher also consults the mappings of its parent.
        if (api == null || path == null || !context.equals(exchange.getApplicationContext())) {
            return Mono.empty();
        }
        WebHandler handler = filteredExchange -> serve(api, path, filteredExchange);
        // For a preflight request, the dispatcher looks up the handler but never calls it.
        return CorsUtils.isPreFlightRequest(exchange.getRequest())
                ? handler.handle(exchange).thenReturn(ALREADY_SERVED)
                : Mono.just(handler);
    }

    private Mono<Void> serve(ApiHandler api, String path, ServerWebExchange exchange) {
        ServerHttpRequest request = exchange.getRequest();
        String query = requireNonNullElse(request.getURI().getRawQuery(), "");
        ServletUnderWebFlux.setFallbackStatus(exchange.getResponse(), ProblemType.TIMEOUT.status());
        ApiDispatcher dispatcher = ApiDispatcher.of(api);
        return readCaller(exchange)
                .flatMap(caller -> addContext(exchange, caller)
                        .zipWhen(
                                withContext -> readBody(request, dispatcher, caller),
                                (withContext, body) ->
                                        new ApiRequest(request.getMethod().name(), path, query, withContext, body))
                        .flatMap(call -> dispatch(dispatcher, call))
                        .onErrorResume(
                                ApiProblem.class,
                                problem -> Mono.just(dispatcher.refuse(
                                        problem, request.getMethod().name(), caller)))
                        // The application's filters take part in the write, and must not run on an entity thread.
                        .publishOn(Schedulers.parallel())
                        .flatMap(reply -> writeCharged(reply, exchange, dispatcher, caller)));
    }

    /** The web server cancels the result when the client has gone. */
    private static Mono<ApiResponse> dispatch(ApiDispatcher dispatcher, ApiRequest request) {
        CompletableFuture<Boolean> gone = new CompletableFuture<>();
        return Mono.fromFuture(dispatcher.dispatch(request, gone).toCompletableFuture(), true)
                .doOnCancel(() -> gone.complete(true));
    }

    /** Fails the write if the memory is needed for others, which makes the web server close the connection. */
    private Mono<Void> writeCharged(
            ApiResponse reply, ServerWebExchange exchange, ApiDispatcher dispatcher, Caller caller) {
        CompletableFuture<Boolean> dropped = new CompletableFuture<>();
        Mono<Void> failure = Mono.fromFuture(dropped, true)
                .publishOn(Schedulers.parallel())
                .flatMap(unused -> Mono.error(new IOException("Dropped a client that does not read its response")));
        return Mono.using(
                () -> dispatcher
                        .memory()
                        .unsent()
                        .charge(caller.address().orElse(null), reply.body().length, () -> dropped.complete(true)),
                charge -> Mono.firstWithSignal(write(reply, exchange), failure),
                UnsentResponses.Charge::release);
    }

    private static Mono<Caller> readCaller(ServerWebExchange exchange) {
        ServerHttpRequest request = exchange.getRequest();
        SslInfo tls = request.getSslInfo();
        Mono<Optional<Principal>> principal = exchange.<Principal>getPrincipal().singleOptional();
        return ReactivePeers.current()
                .zipWith(
                        principal,
                        (peer, user) -> peer.toCaller(
                                ReactivePeers.headersOf(request, name -> true),
                                user.orElse(null),
                                tls == null ? null : tls.getPeerCertificates()));
    }

    /** Fails with {@link ApiProblem} if the application's resolver does. */
    private Mono<Caller> addContext(ServerWebExchange exchange, Caller caller) {
        return exchange.<Principal>getPrincipal()
                .map(principal -> {
                    try {
                        return caller.withContext(contexts.contextOf(principal));
                    } catch (Throwable failure) {
                        throw ApiProblem.ofUnsent(failure);
                    }
                })
                .defaultIfEmpty(caller);
    }

    private static Mono<byte[]> readBody(ServerHttpRequest request, ApiDispatcher dispatcher, Caller caller) {
        long length = request.getHeaders().getContentLength();
        if (ConsumedBodies.isForm(request.getHeaders().getFirst("Content-Type"), length)) {
            return Mono.just(ConsumedBodies.placeholder());
        }
        return Mono.using(
                        () -> dispatcher.memory().bodies().open(caller.address().orElse(null)),
                        charge -> DataBufferUtils.takeUntilByteCount(
                                        request.getBody(), dispatcher.settings().maxBodyBytes() + 1L)
                                .collect(
                                        ByteArrayOutputStream::new,
                                        (body, buffer) -> appendAndRelease(body, buffer, charge))
                                .doOnDiscard(DataBuffer.class, DataBufferUtils::release),
                        RequestBodies.Charge::close)
                .map(body ->
                        ConsumedBodies.replaceIfConsumed(body.toByteArray(), length, request.getHeaders()::getFirst));
    }

    private static void appendAndRelease(ByteArrayOutputStream body, DataBuffer buffer, RequestBodies.Charge charge) {
        byte[] bytes = new byte[buffer.readableByteCount()];
        buffer.read(bytes);
        // The stream doubles its array as it grows.
        if (!charge.tryResize(2L * (body.size() + bytes.length))) {
            throw ApiProblem.noRoomForBody(); // Reactor discards the buffer, which releases it.
        }
        DataBufferUtils.release(buffer);
        body.writeBytes(bytes);
    }

    private Mono<Void> write(ApiResponse reply, ServerWebExchange exchange) {
        ServerHttpResponse response = exchange.getResponse();
        response.setRawStatusCode(reply.status());
        reply.headers().forEach((name, value) -> {
            if (name.equals("Vary")) {
                response.getHeaders().add(name, value);
            } else {
                response.getHeaders().set(name, value);
            }
        });
        ServerSentEvents events = reply.events();
        if (events != null) {
            return eventsWriter.send(events, exchange.getRequest(), response);
        } else if (reply.body().length == 0) {
            return response.setComplete();
        }
        response.getHeaders().setContentLength(reply.body().length);
        return response.writeWith(Mono.just(response.bufferFactory().wrap(reply.body())));
    }
}
