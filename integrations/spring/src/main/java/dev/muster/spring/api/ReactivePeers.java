package dev.muster.spring.api;

import jakarta.servlet.http.HttpServletRequest;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.http.server.reactive.AbstractServerHttpRequest;
import org.springframework.http.server.reactive.HttpHandler;
import org.springframework.http.server.reactive.HttpHandlerDecoratorFactory;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;

/** Records the {@link Peer} of each WebFlux request, before {@code ForwardedHeaderTransformer} replaces the request. */
final class ReactivePeers implements HttpHandlerDecoratorFactory {
    private static final boolean HAS_SERVLET_API =
            ClassUtils.isPresent("jakarta.servlet.http.HttpServletRequest", ReactivePeers.class.getClassLoader());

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
            Peer peer = new Peer(addressOf(request), headersOf(request, Peer::isForwardingHeader));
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

    private static @Nullable InetAddress addressOf(ServerHttpRequest request) {
        // Spring's mock request throws if it is asked for a native one.
        if (HAS_SERVLET_API
                && !request.getClass().getName().startsWith("org.springframework.mock.")
                && request instanceof AbstractServerHttpRequest adapter
                && adapter.<Object>getNativeRequest() instanceof HttpServletRequest servletRequest) {
            return ServletPeers.addressOf(servletRequest);
        }
        InetSocketAddress address = request.getRemoteAddress();
        return address == null ? null : address.getAddress();
    }
}
