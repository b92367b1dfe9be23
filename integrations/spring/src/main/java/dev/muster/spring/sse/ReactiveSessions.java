package dev.muster.spring.sse;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebSession;
import org.springframework.web.server.session.DefaultWebSessionManager;
import org.springframework.web.server.session.InMemoryWebSessionStore;
import org.springframework.web.server.session.WebSessionManager;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Checks a WebFlux session without extending it. */
final class ReactiveSessions {
    private final Supplier<Optional<WebSessionManager>> manager;

    ReactiveSessions(Supplier<Optional<WebSessionManager>> manager) {
        this.manager = manager;
    }

    /** Returns the session of a request, if any. Asking the exchange for an unknown one would delete its cookie. */
    Mono<WebSession> find(ServerWebExchange exchange) {
        if (!(manager.get().orElse(null) instanceof DefaultWebSessionManager standard)) {
            return exchange.getSession();
        }
        List<String> ids = standard.getSessionIdResolver().resolveSessionIds(exchange);
        return ids.isEmpty()
                ? exchange.getSession()
                : Flux.fromIterable(ids)
                        .concatMap(id -> lookUp(standard, id))
                        .next()
                        .flatMap(known -> exchange.getSession());
    }

    /** Returns a check that the session is unchanged, or null for the placeholder of a request without one. */
    @Nullable
    Callable<CompletionStage<Boolean>> checkOf(WebSession session) {
        if (!session.isStarted() && !session.isExpired()) {
            return null;
        }
        SessionIdentity original = identify(session);
        return () -> reload(session)
                .filter(current -> !current.isExpired() && original.equals(identify(current)))
                .hasElement()
                .toFuture();
    }

    /** Retrieving a session from memory would extend it. An external store returns a copy, which is never saved. */
    private Mono<WebSession> reload(WebSession session) {
        if (!(manager.get().orElse(null) instanceof DefaultWebSessionManager standard)) {
            return Mono.just(session);
        }
        return lookUp(standard, session.getId());
    }

    private static Mono<WebSession> lookUp(DefaultWebSessionManager standard, String id) {
        return standard.getSessionStore() instanceof InMemoryWebSessionStore memory
                ? Mono.justOrEmpty(memory.getSessions().get(id))
                : standard.getSessionStore().retrieveSession(id);
    }

    private static SessionIdentity identify(WebSession session) {
        return SessionIdentity.of(session.getId(), session.getAttribute(SessionIdentity.SECURITY_CONTEXT));
    }
}
