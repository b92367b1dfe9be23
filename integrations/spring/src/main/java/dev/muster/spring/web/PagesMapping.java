package dev.muster.spring.web;

import dev.muster.membership.threads.CurrentContext;
import dev.muster.runtime.Node;
import dev.muster.runtime.web.TokenVerifier;
import dev.muster.runtime.web.WebResponse;
import dev.muster.runtime.web.WebToken;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.web.HttpRequestHandler;
import org.springframework.web.servlet.HandlerExecutionChain;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.util.ServletRequestPathUtils;

/**
 * Routes requests for Muster's paths to the node, unless a controller or static file of the application has the same
 * path. The requests pass through servlet filters like any others.
 */
final class PagesMapping implements HandlerMapping, Ordered {
    static final String BEAN_NAME = "musterPagesMapping";

    private static final Pattern PATHS = Pattern.compile("/(live|ready|metrics|decisions|console(/.*)?|muster/.*)");

    private final Node node;
    private final PageAccessPolicy accessPolicy;
    private final TokenVerifier tokenVerifier;
    private final Predicate<String> isStaticFile;

    PagesMapping(Node node, Predicate<String> isStaticFile) {
        this.node = node;
        this.accessPolicy = new PageAccessPolicy(node.settings().web());
        this.tokenVerifier = new TokenVerifier(
                WebToken.fromFile(node.system().settings().config().getString("muster.web-token-file")));
        this.isStaticFile = isStaticFile;
    }

    boolean acceptsToken(String authorization) {
        return tokenVerifier.accepts(authorization);
    }

    /** Runs after the controllers and just before the mapping of static files, which matches every path. */
    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE - 2;
    }

    /** Makes the dispatcher parse and cache the request path. */
    @Override
    public boolean usesPathPatterns() {
        return true;
    }

    @Override
    public @Nullable HandlerExecutionChain getHandler(HttpServletRequest request) {
        if (!ServletRequestPathUtils.hasParsedRequestPath(request)) {
            // The dispatcher of a separate management port does not parse it.
            ServletRequestPathUtils.parseAndCache(request);
        }
        String path = ServletRequestPathUtils.getParsedRequestPath(request)
                .pathWithinApplication()
                .value();
        if (!PATHS.matcher(path).matches() || isStaticFile.test(path)) {
            return null;
        }
        HttpRequestHandler handler =
                (filteredRequest, response) -> serve(new ServletExchange(filteredRequest, response, path));
        return new HandlerExecutionChain(handler);
    }

    private void serve(ServletExchange exchange) throws IOException {
        Optional<String> rejection = accessPolicy.findRejectionReason(
                exchange.request().getLocalAddr(), exchange.header("Host").orElse(""));
        if (rejection.isEmpty()) {
            // An operator's requests have no context, even if the operator has signed in.
            Object previous = CurrentContext.replace(null);
            try {
                exchange.serve(node.pages());
            } finally {
                CurrentContext.replace(previous);
            }
            return;
        }
        WebResponse problem = WebResponse.problem(403, rejection.get());
        exchange.respond(problem.status(), Map.of("Content-Type", problem.contentType()), problem.body().length)
                .write(problem.body());
    }
}
