package dev.muster.spring.api;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.springframework.http.server.reactive.HttpHandler;
import org.springframework.http.server.reactive.HttpHandlerDecoratorFactory;
import org.springframework.http.server.reactive.ServerHttpRequest;
import reactor.core.publisher.Mono;

/** Records the {@link Peer} of each WebFlux request, before {@code ForwardedHeaderTransformer} replaces the request. */
final class ReactivePeers implements HttpHandlerDecoratorFactory {
    private final ApiMount mount;

    ReactivePeers(ApiMount mount) {
        this.mount = mount;
    }

    @Override
    public HttpHandler apply(HttpHandler handler) {
        return (request, response) -> {
            if (mount.handler() == null) {
                return handler.handle(request, response);
            }
            Peer peer = new Peer(ServletUnderWebFlux.addressOf(request), headersOf(request, Peer::isForwardingHeader));
            return handler.handle(request, response).contextWrite(context -> context.put(Peer.class, peer));
        };
    }

    /** Returns the peer of the request that the subscriber is handling. */
    static Mono<Peer> current() {
        return Mono.deferContextual(
                context -> Mono.just(context.<Peer>getOrEmpty(Peer.class).orElse(Peer.UNKNOWN)));
    }

    static Map<String, List<String>> headersOf(ServerHttpRequest request, Predicate<String> isWanted) {
        Map<String, List<String>> headers = new HashMap<>();
        request.getHeaders().forEach((name, values) -> {
            if (isWanted.test(name)) {
                headers.put(name, List.copyOf(values));
            }
        });
        return headers;
    }
}
