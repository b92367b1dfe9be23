package dev.muster.spring.problem;

import dev.muster.spring.api.KeyUse;
import java.util.Map;
import java.util.function.Supplier;
import org.springframework.core.Ordered;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebExceptionHandler;
import reactor.core.publisher.Mono;

/** Writes problem responses for WebFlux, for the failures that no {@code @ExceptionHandler} has handled. */
final class ReactiveProblemHandler implements WebExceptionHandler, Ordered {
    private final Supplier<Map<String, Integer>> rejectionStatuses;

    ReactiveProblemHandler(Supplier<Map<String, Integer>> rejectionStatuses) {
        this.rejectionStatuses = rejectionStatuses;
    }

    /** Runs just before Spring Boot's error handler, which handles every exception. */
    @Override
    public int getOrder() {
        return -2;
    }

    @Override
    public Mono<Void> handle(ServerWebExchange exchange, Throwable thrown) {
        Problem problem = Problem.of(thrown, rejectionStatuses);
        ServerHttpResponse response = exchange.getResponse();
        if (problem == null || response.isCommitted()) {
            return Mono.error(thrown);
        }
        ServerHttpRequest request = exchange.getRequest();
        problem.log(request.getMethod().name(), request.getPath().value());
        Problem.Response sent = problem.toResponse(
                request.getMethod().name(), request.getHeaders().getFirst("Accept"));
        byte[] body = sent.body();
        response.setStatusCode(HttpStatusCode.valueOf(sent.status()));
        sent.headers().forEach(response.getHeaders()::set);
        problem.markIgnoredKey(
                request.getHeaders()::getFirst,
                KeyUse.isUsed(exchange.getAttribute(KeyUse.ATTRIBUTE)),
                response.getHeaders()::add);
        response.getHeaders().setContentLength(body.length);
        return response.writeWith(Mono.just(response.bufferFactory().wrap(body)));
    }
}
