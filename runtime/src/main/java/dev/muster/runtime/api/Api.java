package dev.muster.runtime.api;

import dev.muster.entityapi.client.RequestJson;
import dev.muster.entityapi.spi.RejectionCodes;
import dev.muster.entityapi.spi.WorkflowRuntime;
import dev.muster.runtime.web.HttpProblem;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Workflow;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Declares which requests a node's HTTP API exposes, and who may send them.
 *
 * <pre>{@code
 * Node.named("shop")
 *         .entity(Counter.class, Counter::new)
 *         .api(8090, api -> api.expose(Counter.class, Counter.Add.class, Counter.Get.class))
 *         .start();
 * }</pre>
 *
 * <p>A caller then posts the request as JSON to {@code /entities/Counter/visits/Add}, and gets the reply as JSON.
 * {@code /openapi.json} describes all exposed requests.
 *
 * <p>By default, the API serves only programs on the same machine. To serve others, set {@link #authenticate},
 * {@link #authorize} or {@link #allowAnyCaller}. The declarations are checked when the node starts, and have no effect
 * afterward. Not thread safe.
 */
public final class Api {
    private static final Pattern ORIGIN = Pattern.compile("https?://([a-z0-9_.-]+|\\[[0-9a-f:.]+])(:[0-9]+)?");

    /** For any other status, clients and gateways would report a temporary or unknown failure. */
    private static final List<Integer> REJECTION_STATUSES = List.of(400, 403, 404, 409, 422);

    private final Map<String, Integer> rejectionStatuses = new TreeMap<>();
    private final List<Exposure> exposures = new ArrayList<>();
    private final Set<Class<?>> workflows = new LinkedHashSet<>();
    private final Set<Class<?>> workflowsWithResult = new LinkedHashSet<>();
    private final Set<String> origins = new LinkedHashSet<>();
    private @Nullable Function<Caller, Optional<String>> authenticator;
    private @Nullable Predicate<ApiCall> authorizer;
    private @Nullable Predicate<ApiCall> watchCheck;
    private @Nullable Function<Caller, RequestContext> contextSource;
    private boolean allowsAnyCaller;
    private boolean requiresKeys;
    private Info info = new Info("Muster API", "1");

    record Exposure(Class<?> type, Class<?> request, boolean isQuery) {}

    record Info(String title, String version) {}

    Api() {}

    /**
     * Exposes requests at {@code POST /entities/TYPE/ID/REQUEST}. A legacy version that the entity upcasts to one of
     * them is exposed too, so that callers of the previous release keep working.
     *
     * @param type an entity type that is registered with the node
     * @param requests the request records; a sealed interface is refused, because it would also expose requests that
     *     are added later
     */
    @SafeVarargs
    public final <E extends Entity<E>> Api expose(Class<E> type, Class<? extends Request<E, ?>>... requests) {
        requireSome(type, requests.length);
        for (Class<?> request : requests) {
            add(type, request, false);
        }
        return this;
    }

    /**
     * Exposes requests as {@link #expose} does, and also lets callers {@linkplain EntityRef#watch watch} them as
     * server-sent events at {@code GET /entities/TYPE/ID/REQUEST/watch}.
     *
     * @param queries requests that change nothing, not even the fields of the entity
     */
    @SafeVarargs
    public final <E extends Entity<E>> Api exposeQueries(Class<E> type, Class<? extends Request<E, ?>>... queries) {
        requireSome(type, queries.length);
        for (Class<?> query : queries) {
            add(type, query, true);
        }
        return this;
    }

    /**
     * Exposes a workflow's {@code Run} and {@code Start}, whose body is the plan, its {@code GetStatus}, which can be watched, its
     * {@code AwaitEnd}, and the listed signals. Repairs such as {@link Workflow#skip} cannot be exposed.
     *
     * <p>The caller sets every component of the plan. If some are working state, check them in {@link #authorize},
     * which gets the plan for both requests. {@code Run} responds with no content unless you call {@link #exposeResult}.
     */
    @SafeVarargs
    public final <W extends Workflow<W, P>, P> Api exposeWorkflow(
            Class<W> type, Class<? extends Request<W, ?>>... signals) {
        workflows.add(type);
        add(type, RequestJson.workflowStartClass(), false);
        add(type, Workflow.<W, P>status().getClass(), true);
        add(type, Workflow.<W, P>end().getClass(), false);
        for (Class<?> signal : signals) {
            add(type, signal, false);
        }
        return this;
    }

    /**
     * Makes a workflow's {@code Run} respond with the final plan, instead of status 204. Every caller that may start
     * the workflow can then read all that its steps keep in the plan.
     *
     * @param type a workflow that is also passed to {@link #exposeWorkflow}; otherwise the node does not start
     */
    public <W extends Workflow<W, P>, P> Api exposeResult(Class<W> type) {
        workflowsWithResult.add(Objects.requireNonNull(type, "type"));
        return this;
    }

    /**
     * Sets the HTTP status of the {@linkplain RequestRejected#code() rejections with a code}. Other rejections have
     * status 409. The problem's {@code type} remains {@code urn:muster:problem:rejected}.
     *
     * <pre>{@code
     * api.rejectionStatus("not-found", 404).rejectionStatus("invalid-amount", 422);
     * }</pre>
     *
     * <p>The status also applies to a rejection that a route or a Spring controller does not catch.
     *
     * @param status 400, 403, 404, 409 or 422
     * @throws IllegalArgumentException if the code or the status is not valid, or the code already has another status
     */
    public Api rejectionStatus(String code, int status) {
        RejectionCodes.requireValid(code);
        if (!REJECTION_STATUSES.contains(status)) {
            throw new IllegalArgumentException("the status of the rejection [" + code + "] must be one of "
                    + REJECTION_STATUSES + ", was " + status);
        }
        Integer earlier = rejectionStatuses.putIfAbsent(code, status);
        if (earlier != null && earlier != status) {
            throw new IllegalArgumentException(
                    "the rejection [" + code + "] cannot have both status " + earlier + " and status " + status);
        }
        return this;
    }

    /**
     * Sets the hook that identifies the caller, for example by verifying a bearer token. It runs before the request is
     * validated, and also guards {@code /openapi.json}. It runs on the same threads as the hook of {@link #authorize},
     * with the same limits.
     *
     * @param hook returns the name that becomes {@link Caller#principal}, or an empty value to refuse the caller with
     *     status 401
     * @throws IllegalStateException if this hook is already set
     */
    public Api authenticate(Function<Caller, Optional<String>> hook) {
        requireUnset(authenticator, "authenticate");
        authenticator = Objects.requireNonNull(hook, "hook");
        return this;
    }

    /**
     * Sets the hook that decides whether a caller may send a request, or open a watch.
     *
     * <pre>{@code
     * api.authorize(call -> call.caller().principal().equals(Optional.of(call.id())));
     * }</pre>
     *
     * <p>The hook may block. It runs on up to 64 threads, and is interrupted after ten seconds. It can throw {@link
     * HttpProblem} to give a reason. If it throws anything else or times out, the request is not sent.
     *
     * @param hook returns false to refuse the call with status 403
     * @throws IllegalStateException if this hook is already set
     */
    public Api authorize(Predicate<ApiCall> hook) {
        requireUnset(authorizer, "authorize");
        authorizer = Objects.requireNonNull(hook, "hook");
        return this;
    }

    /**
     * Sets the check that decides whether a watch may stay open. The other hooks run once for each request, so an API
     * that has any of them and exposes a query or a workflow does not start without this check.
     *
     * <pre>{@code
     * api.checkWatches(call -> call.caller().header("Authorization").filter(tokens::isValid).isPresent());
     * }</pre>
     *
     * <p>The check runs after the hook of {@link #authorize}, on the same threads and with the same limits. It is then
     * repeated about once a minute with the same call, which has the original headers, principal and context. Once it
     * returns false or fails, the watch ends, and the client reconnects with its current credentials.
     *
     * @param isAllowed must have no side effects. With {@code call -> true}, a watch that has opened may stay open
     * @throws IllegalStateException if this check is already set
     */
    public Api checkWatches(Predicate<ApiCall> isAllowed) {
        requireUnset(watchCheck, "checkWatches");
        watchCheck = Objects.requireNonNull(isAllowed, "isAllowed");
        return this;
    }

    /**
     * Sets the hook that gives a caller's requests and watches their {@link RequestContext}. A caller cannot set the
     * context itself, so it is only as forgeable as the headers that this hook trusts.
     *
     * <pre>{@code
     * api.requestContext(caller -> RequestContext.of("user", caller.principal().orElseThrow()));
     * }</pre>
     *
     * <p>The hook runs after that of {@link #authenticate} and before that of {@link #authorize}, on the same threads
     * and with the same limits. If it throws, the request is not sent.
     *
     * @throws IllegalStateException if this hook is already set
     */
    public Api requestContext(Function<Caller, RequestContext> hook) {
        requireUnset(contextSource, "requestContext");
        contextSource = Objects.requireNonNull(hook, "hook");
        return this;
    }

    /**
     * Serves every caller that can connect, without a hook. Use it only if the network or a gateway restricts access.
     */
    public Api allowAnyCaller() {
        allowsAnyCaller = true;
        return this;
    }

    /**
     * Refuses a request to a stored entity with status 400 unless it has an {@code Idempotency-Key}, because browsers
     * and proxies repeat requests by themselves. Queries need no key.
     */
    public Api requireIdempotencyKeys() {
        requiresKeys = true;
        return this;
    }

    /**
     * Lets browser pages from other origins call the API (CORS). By default, their requests are refused.
     *
     * @param allowed origins such as {@code https://shop.example.com} or {@code http://localhost:3000}
     * @throws IllegalArgumentException if one is not a scheme, a host and an optional port
     */
    public Api allowOrigins(String... allowed) {
        for (String origin : allowed) {
            String normalized = origin.toLowerCase(Locale.ROOT);
            if (!ORIGIN.matcher(normalized).matches()) {
                throw new IllegalArgumentException(
                        "an origin must have the form https://shop.example.com, with an optional port and no path, was ["
                                + origin + "]");
            }
            origins.add(normalized.replaceFirst(normalized.startsWith("https") ? ":443$" : ":80$", ""));
        }
        return this;
    }

    /**
     * Sets the title and the version that {@code /openapi.json} states, which generators copy into clients. The
     * defaults are {@code Muster API} and {@code 1}.
     */
    public Api describedAs(String title, String version) {
        info = new Info(Objects.requireNonNull(title, "title"), Objects.requireNonNull(version, "version"));
        return this;
    }

    Map<String, Integer> rejectionStatuses() {
        Map<String, Integer> statuses = new TreeMap<>(rejectionStatuses);
        if (!workflows.isEmpty()) {
            statuses.putIfAbsent(WorkflowRuntime.UNKNOWN_CODE, 404);
        }
        return Collections.unmodifiableMap(statuses);
    }

    boolean requiresKeys() {
        return requiresKeys;
    }

    Set<Class<?>> workflows() {
        return workflows;
    }

    Set<Class<?>> workflowsWithResult() {
        return workflowsWithResult;
    }

    Info info() {
        return info;
    }

    List<Exposure> exposures() {
        return exposures;
    }

    AccessPolicy accessPolicy() {
        return new AccessPolicy(
                authenticator, contextSource, authorizer, watchCheck, allowsAnyCaller, Set.copyOf(origins));
    }

    private void add(Class<?> type, Class<?> request, boolean isQuery) {
        exposures.add(new Exposure(
                Objects.requireNonNull(type, "type"), Objects.requireNonNull(request, "request"), isQuery));
    }

    private static void requireSome(Class<?> type, int count) {
        if (count == 0) {
            throw new IllegalArgumentException(
                    "list the requests of " + type.getSimpleName() + " that the API should expose");
        }
    }

    private static void requireUnset(@Nullable Object hook, String method) {
        if (hook != null) {
            throw new IllegalStateException(method + "(...) can be called only once; combine the checks in one hook");
        }
    }
}
