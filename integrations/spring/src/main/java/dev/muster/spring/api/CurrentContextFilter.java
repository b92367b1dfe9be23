package dev.muster.spring.api;

import dev.muster.membership.threads.CurrentContext;
import dev.muster.sharding.RequestContext;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.core.Ordered;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Resolves the context of the authenticated user for Spring MVC. While the request is handled, a reference without a context
 * throws instead of sending as nobody. The filter skips asynchronous and error dispatches, so a resolver that fails cannot
 * hide the reply to a request that has taken effect.
 */
final class CurrentContextFilter extends OncePerRequestFilter implements Ordered {
    private static final String CONTEXT_ATTRIBUTE = RequestContext.class.getName();

    private static final CurrentContext.Unavailable UNAVAILABLE = new CurrentContext.Unavailable(
            "this web request has a signed-in user, whose request context does not come from the thread; declare"
                    + " Entities<E>, ViewQuery<R> or RequestContext as a parameter of the controller's method, or call"
                    + " withContext(...)");

    private final PrincipalContexts contexts;
    private final ServletApiMapping api;

    CurrentContextFilter(PrincipalContexts contexts, ServletApiMapping api) {
        this.contexts = contexts;
        this.api = api;
    }

    /** Returns the context that this filter has resolved, or the empty one if the application has no resolver. */
    static RequestContext contextOf(HttpServletRequest request) {
        return request.getAttribute(CONTEXT_ATTRIBUTE) instanceof RequestContext context
                ? context
                : RequestContext.empty();
    }

    /** Runs behind Spring Security and any other filter that authenticates, whatever their order is. */
    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    @Override
    protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
            throws ServletException, IOException {
        RequestContext context;
        try {
            context = contexts.contextOf(request.getUserPrincipal());
        } catch (Throwable failure) {
            if (api.tryRefuse(request, response, failure)) {
                return;
            }
            throw failure;
        }
        request.setAttribute(CONTEXT_ATTRIBUTE, context);
        Object previous = CurrentContext.replace(context.isEmpty() ? null : UNAVAILABLE);
        try {
            chain.doFilter(request, response);
        } finally {
            CurrentContext.replace(previous);
        }
    }
}
