package dev.muster.spring.problem;

import dev.muster.spring.api.KeyUse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;

/**
 * Writes problem responses for Spring MVC. It runs after all other resolvers, so every handler of the application takes
 * precedence. A controller advice could not guarantee that: it would also match by cause, ahead of
 * {@code @ResponseStatus} and {@code ResponseStatusException}.
 */
final class ServletProblemResolver implements HandlerExceptionResolver, Ordered {
    private final Supplier<Map<String, Integer>> rejectionStatuses;

    ServletProblemResolver(Supplier<Map<String, Integer>> rejectionStatuses) {
        this.rejectionStatuses = rejectionStatuses;
    }

    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    @Override
    public @Nullable ModelAndView resolveException(
            HttpServletRequest request, HttpServletResponse response, @Nullable Object handler, Exception thrown) {
        Problem problem = Problem.of(thrown, rejectionStatuses);
        if (problem == null || response.isCommitted()) {
            return null;
        }
        Problem.Response sent = problem.toResponse(request.getMethod(), request.getHeader("Accept"));
        byte[] body = sent.body();
        try {
            var out = response.getOutputStream();
            response.resetBuffer();
            response.setStatus(sent.status());
            sent.headers().forEach(response::setHeader);
            problem.markIgnoredKey(
                    request::getHeader, KeyUse.isUsed(request.getAttribute(KeyUse.ATTRIBUTE)), response::addHeader);
            response.setContentLength(body.length);
            out.write(body);
        } catch (IOException | IllegalStateException unwritable) {
            // The client has disconnected, or the controller has already opened the writer. Let the container report
            // the original failure.
            return null;
        }
        problem.log(request.getMethod(), request.getRequestURI());
        return new ModelAndView();
    }
}
