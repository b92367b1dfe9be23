package dev.muster.spring.web;

import dev.muster.runtime.Node;
import dev.muster.runtime.web.Token;
import dev.muster.runtime.web.TokenVerifier;
import dev.muster.runtime.web.WebResponse;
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

/** Gives requests for Muster's paths to the node, unless a controller or a static file of the application has the path. Filters see them as any other. */
final class PagesMapping implements HandlerMapping, Ordered {
    static final String BEAN_NAME = "musterPagesMapping";

    private static final Pattern PATHS = Pattern.compile("/(live|ready|metrics|decisions|console(/.*)?|muster/.*)");

    private final Node node;
    private final Admission admission;
    private final TokenVerifier token;
    private final Predicate<String> isStaticFile;

    PagesMapping(Node node, Predicate<String> isStaticFile) {
        this.node = node;
        this.admission = new Admission(node.settings().web());
        this.token =
                new TokenVerifier(Token.in(node.system().settings().config().getString("muster.web-token-file")));
        this.isStaticFile = isStaticFile;
    }

    boolean acceptsToken(String authorization) {
        return token.accepts(authorization);
    }

    /** Behind controllers, and just before static files, whose mapping takes every path. */
    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE - 2;
    }

    /** Has the dispatcher parse the path. */
    @Override
    public boolean usesPathPatterns() {
        return true;
    }

    @Override
    public @Nullable HandlerExecutionChain getHandler(HttpServletRequest request) {
        if (!ServletRequestPathUtils.hasParsedRequestPath(request)) {
            ServletRequestPathUtils.parseAndCache(request); // the dispatcher of a separate port has not heard of us
        }
        String path = ServletRequestPathUtils.getParsedRequestPath(request)
                .pathWithinApplication()
                .value();
        if (!PATHS.matcher(path).matches() || isStaticFile.test(path)) {
            return null;
        }
        HttpRequestHandler handler = (filtered, response) -> serve(new ServletExchange(filtered, response, path));
        return new HandlerExecutionChain(handler);
    }

    private void serve(ServletExchange exchange) throws IOException {
        Optional<String> refusal = admission.refusal(
                exchange.request().getLocalAddr(), exchange.header("Host").orElse(""));
        if (refusal.isEmpty()) {
            node.pages().serve(exchange);
            return;
        }
        WebResponse answer = WebResponse.problem(403, refusal.get());
        exchange.respond(answer.status(), Map.of("Content-Type", answer.contentType()), answer.body().length)
                .write(answer.body());
    }
}
