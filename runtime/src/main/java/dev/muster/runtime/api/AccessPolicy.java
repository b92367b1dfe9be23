package dev.muster.runtime.api;

import dev.muster.entityapi.json.ProblemType;
import dev.muster.membership.address.HostName;
import dev.muster.runtime.http.IdempotencyHeaders;
import dev.muster.runtime.http.SocketPolicy;
import dev.muster.sharding.RequestContext;
import java.net.InetAddress;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decides who may use the HTTP API.
 *
 * @param origins the origins of other sites whose pages may call it, in lower case
 */
record AccessPolicy(
        @Nullable Function<Caller, Optional<String>> authenticator,
        @Nullable Function<Caller, RequestContext> contextSource,
        @Nullable Predicate<ApiCall> authorizer,
        @Nullable Predicate<ApiCall> watchCheck,
        boolean allowsAnyCaller,
        Set<String> origins) {
    private static final Pattern PORT = Pattern.compile(":[0-9]*$");
    private static final Pattern HEADER_NAMES = Pattern.compile("[\\w, -]{1,2000}");

    boolean hasHooks() {
        return authenticator != null || contextSource != null || authorizer != null || watchCheck != null;
    }

    /** Returns whether callers on other machines are served. */
    boolean isOpen() {
        return allowsAnyCaller || authenticator != null || authorizer != null;
    }

    /** Applies the rules that need no hook. Throws {@link ApiProblem} if the caller is refused. */
    void requireAdmitted(Caller caller) {
        if (!isOpen() && !isLocal(caller)) {
            throw new ApiProblem(
                    ProblemType.FORBIDDEN,
                    "This API serves only direct requests to a loopback address. To serve others, set an authorization hook or call allowAnyCaller().");
        }
        String origin = caller.header("Origin").orElse(null);
        if (origin != null && !origins.contains(origin) && !isSameOrigin(origin, caller)) {
            throw new ApiProblem(
                    ProblemType.FORBIDDEN,
                    "This API refuses requests from pages of another origin, unless allowOrigins(...) lists it.");
        }
    }

    /**
     * A reverse proxy on this machine also connects from a loopback address, and so does a browser that DNS rebinding
     * has tricked. The former adds headers, and the latter sends a foreign name as the host.
     */
    private static boolean isLocal(Caller caller) {
        return caller.address().filter(InetAddress::isLoopbackAddress).isPresent()
                && SocketPolicy.PROXY_HEADERS.stream()
                        .allMatch(name -> caller.headers(name).isEmpty())
                && caller.headers("Host").stream()
                        .allMatch(host ->
                                HostName.of(PORT.matcher(host).replaceFirst("")).isLoopback());
    }

    /** A proxy may replace the Host header, but only the browser itself can set Sec-Fetch-Site. */
    private static boolean isSameOrigin(String origin, Caller caller) {
        String host = caller.header("Host").orElse("");
        return caller.header("Sec-Fetch-Site")
                .map("same-origin"::equals)
                .orElseGet(
                        () -> origin.equalsIgnoreCase("http://" + host) || origin.equalsIgnoreCase("https://" + host));
    }

    /** Returns the caller with its principal. Throws {@link ApiProblem} if it is refused. May block. */
    Caller authenticate(Caller caller) {
        if (authenticator == null) {
            return caller;
        }
        return Objects.requireNonNull(authenticator.apply(caller), "the authentication hook returned null")
                .map(caller::withPrincipal)
                .orElseThrow(
                        () -> new ApiProblem(ProblemType.UNAUTHENTICATED, "The credentials are missing or not valid."));
    }

    /** Returns an authenticated caller with the context for its requests. May block. */
    Caller addContext(Caller caller) {
        return contextSource == null
                ? caller
                : caller.withContext(
                        Objects.requireNonNull(contextSource.apply(caller), "the request context hook returned null"));
    }

    /** Throws {@link ApiProblem} if the call is refused. May block. */
    void authorize(ApiCall call) {
        if (authorizer != null && !authorizer.test(call)) {
            throw new ApiProblem(ProblemType.FORBIDDEN, "The authorization hook refused this request.");
        }
    }

    /** Throws {@link ApiProblem} if the watch may not be open. May block. */
    void checkWatch(ApiCall call) {
        if (watchCheck != null && !watchCheck.test(call)) {
            throw new ApiProblem(ProblemType.FORBIDDEN, "The access check refused this watch.");
        }
    }

    /** Answers a CORS preflight request, which carries no credentials. */
    ApiResponse respondToPreflight(Caller caller) {
        return ApiResponse.noContent()
                .with("Access-Control-Allow-Methods", "GET, POST")
                .with(
                        "Access-Control-Allow-Headers",
                        caller.header("Access-Control-Request-Headers")
                                .filter(HEADER_NAMES.asMatchPredicate())
                                .orElse("Content-Type"))
                .with("Access-Control-Max-Age", "600");
    }

    /** Lets a page from a listed origin read a response. */
    ApiResponse addCorsHeaders(ApiResponse response, Caller caller) {
        return caller.header("Origin")
                .filter(origins::contains)
                .map(origin -> response.with("Access-Control-Allow-Origin", origin)
                        .with("Access-Control-Allow-Credentials", "true")
                        .with(
                                "Access-Control-Expose-Headers",
                                response.headers().containsKey(IdempotencyHeaders.NODE_TIME)
                                        ? "Retry-After, " + IdempotencyHeaders.NODE_TIME + ", "
                                                + IdempotencyHeaders.KEY_USED
                                        : "Retry-After")
                        .with("Vary", "Origin"))
                .orElse(response);
    }
}
