package dev.muster.runtime.api;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.Node;
import dev.muster.runtime.memory.ExpectedResponses;
import dev.muster.runtime.memory.HttpMemory;
import dev.muster.runtime.memory.RequestBodies;
import dev.muster.runtime.web.RetryStream;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.bridge.ExposedRequests;
import dev.muster.sharding.bridge.OutsideCalls;
import dev.muster.sharding.bridge.RequestJson;
import dev.muster.sharding.foundation.json.JsonCost;
import dev.muster.sharding.foundation.json.ProblemType;
import dev.muster.sharding.foundation.observation.Tracer;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes a request to the HTTP API from its arrival to its response. Thread safe.
 *
 * <p>A call has two phases. {@link #prepare} runs every check and sends nothing, so any failure in it is reported as
 * not applied, and a result that comes after its timeout can be dropped. It returns the action that sends the request,
 * and only the failures of that action can have an unknown outcome.
 */
public final class ApiDispatcher implements AutoCloseable {
    private static final Duration HOOK_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(5);

    /** Encoding a request just to measure it is not worthwhile for a body this far below the lowest message limit. */
    private static final int MAX_UNMEASURED_BODY_BYTES = 512;

    private final Node node;
    private final ApiDefinition definition;
    private final AccessPolicy access;
    private final Admission admission;
    private final ApiResponse openApiDocument;
    private final ApiCounters counters = new ApiCounters();
    private final HookRunner hooks;
    private final HttpMemory memory;
    private final ApiHandler handler = new ApiHandler(this);

    /** A call that has passed all checks. */
    private interface PreparedCall {
        /** Sends the call; {@code parent} is the parent of its span, or null if it is not traced. */
        CompletionStage<ApiResponse> send(Tracer.@Nullable Parent parent);
    }

    /** Creates a dispatcher that refuses requests until it is {@linkplain #open opened}. */
    public ApiDispatcher(Node node, ApiDefinition definition) {
        this(node, definition, HOOK_TIMEOUT);
    }

    ApiDispatcher(Node node, ApiDefinition definition, Duration hookTimeout) {
        this.hooks = new HookRunner(NodeThreads.of(node.system()), hookTimeout);
        this.node = node;
        this.memory = HttpMemory.of(node.system());
        this.definition = definition;
        this.access = definition.access();
        this.openApiDocument = ApiResponse.json(OpenApiDocument.generate(definition));
        this.admission = new Admission(definition.settings());
        definition.operations().stream()
                .filter(Operation::isWatchable)
                .forEach(query -> ExposedRequests.declareQuery(node.system(), query.json()));
    }

    public static ApiDispatcher of(ApiHandler handler) {
        return handler.dispatcher();
    }

    public HttpMemory memory() {
        return memory;
    }

    public ApiHandler handler() {
        return handler;
    }

    public ApiSettings settings() {
        return definition.settings();
    }

    ApiMetrics metrics() {
        return new ApiMetrics(counters.callsByResult(), admission.requestsInProgress());
    }

    /** Counts a problem, and returns its response. */
    public ApiResponse refuse(ApiProblem problem) {
        counters.countProblem(problem.type());
        return problem.toResponse();
    }

    /** Counts a problem, and returns a response that the caller's page may read. */
    public ApiResponse refuse(ApiProblem problem, Caller caller) {
        return access.addCorsHeaders(refuse(problem), caller);
    }

    /** Replaces a temporary refusal of a watch with a stream that makes a browser reconnect. */
    private static ApiResponse keepWatchAlive(ApiResponse response, ApiRequest request) {
        return RetryStream.replaces(
                        response.status(),
                        request.method(),
                        request.caller().header("Accept").orElse(null))
                ? response.toRetryStream()
                : response;
    }

    /** Counts a response if it opens a watch, and returns it. */
    public ApiResponse countIfWatch(ApiResponse response) {
        if (response.events() != null) {
            counters.countSuccess();
        }
        return response;
    }

    public void open() {
        admission.open();
    }

    /** Refuses new requests, and waits up to five seconds for those in progress. */
    public void drain() throws InterruptedException {
        admission.drain(DRAIN_TIMEOUT);
    }

    @Override
    public void close() {
        hooks.close();
    }

    /**
     * Like {@link ApiHandler#handle}, but does not count a watch, because the server may still {@linkplain #refuse
     * refuse} it.
     *
     * @param encoder converts the reply to JSON. If that is the thread that writes the response, converted replies
     *     cannot pile up in front of it
     */
    public CompletionStage<ApiResponse> dispatch(ApiRequest request, Executor encoder) {
        return dispatchCall(request, encoder).thenApply(response -> keepWatchAlive(response, request));
    }

    private CompletionStage<ApiResponse> dispatchCall(ApiRequest request, Executor encoder) {
        Caller caller = request.caller();
        int bodyBytes = request.body().length;
        InetAddress address = caller.address().orElse(null);
        RequestBodies.Charge charge = memory.bodies().open(address);
        Tracer.Parent parent;
        try {
            access.requireAdmitted(caller);
            if (request.method().equals("OPTIONS") && caller.header("Origin").isPresent()) {
                return CompletableFuture.completedFuture(
                        access.addCorsHeaders(access.respondToPreflight(caller), caller));
            } else if (bodyBytes > settings().maxBodyBytes()) {
                throw new ApiProblem(
                        ProblemType.BODY_TOO_LARGE,
                        "A body may have at most " + settings().maxBodyBytes() + " bytes.");
            }
            parent = CallerTrace.capture(node, caller);
            if (!memory.unsent().admits(address)) {
                throw new ApiProblem(ProblemType.OVERLOADED, "Earlier responses to this address have not been read.");
            }
            resize(charge, bodyBytes);
            admission.acquire();
        } catch (RuntimeException | Error e) { // The tracer is the application's code.
            charge.close();
            return CompletableFuture.completedFuture(refuse(ApiProblem.ofUnsent(e), caller));
        }
        CompletableFuture<PreparedCall> prepared = access.hasHooks()
                ? hooks.run(() -> prepare(request, charge, encoder))
                : CompletableFuture.supplyAsync(() -> prepare(request, charge, encoder), Runnable::run);
        return prepared.exceptionally(failure -> respondWith(refuse(ApiProblem.ofUnsent(failure))))
                .thenCompose(call -> call.send(parent))
                .handle((response, failure) -> {
                    charge.close();
                    admission.release();
                    if (failure == null && response.status() < 400 && response.events() == null) {
                        counters.countSuccess();
                    }
                    return access.addCorsHeaders(
                            failure == null ? response : refuse(ApiProblem.ofSent(failure)), caller);
                })
                .minimalCompletionStage();
    }

    private static void resize(RequestBodies.Charge charge, long bytes) {
        if (!charge.tryResize(bytes)) {
            throw ApiProblem.noRoomForBody();
        }
    }

    private PreparedCall prepare(ApiRequest request, RequestBodies.Charge charge, Executor encoder) {
        Caller caller = access.authenticate(request.caller());
        if (request.rawPath().equals(OpenApiDocument.PATH)) {
            return request.method().equals("GET") ? respondWith(openApiDocument) : refuseMethod("GET");
        }
        RequestParser.Target target = RequestParser.parseTarget(request.rawPath());
        Operation operation = definition.find(target.type(), target.request());
        if (operation == null || (target.isWatch() && !operation.isWatchable())) {
            throw new ApiProblem(
                    ProblemType.NOT_EXPOSED,
                    operation == null
                            ? "This node exposes no such request. See /openapi.json."
                            : "This request cannot be watched, because exposeQueries(...) does not list it.");
        }
        String method = target.isWatch() ? "GET" : "POST";
        return request.method().equals(method)
                ? prepareEntityCall(request, caller, target, operation, charge, encoder)
                : refuseMethod(method);
    }

    @SuppressWarnings("unchecked") // The definition has checked that the entity type handles the request.
    private <E extends Entity<E>> PreparedCall prepareEntityCall(
            ApiRequest http,
            Caller caller,
            RequestParser.Target target,
            Operation operation,
            RequestBodies.Charge charge,
            Executor encoder) {
        EntityRef<E> entity;
        try {
            entity = node.entity((Class<E>) operation.type(), target.id());
        } catch (IllegalArgumentException invalidId) {
            throw ApiProblem.invalid(String.valueOf(invalidId.getMessage()));
        }
        Duration timeout = RequestParser.parseTimeout(caller);
        Idempotency idempotency = Idempotency.parse(caller, Instant.now());
        if (idempotency != null && !operation.acceptsIdempotencyKey()) {
            throw ApiProblem.invalid(
                    target.type() + " stores nothing, so it cannot honor an " + Idempotency.KEY_HEADER);
        }
        byte[] json =
                target.isWatch() ? RequestParser.readWatchedQuery(http.rawQuery()) : RequestParser.readJsonBody(http);
        JsonCost cost = JsonCost.of(json);
        resize(charge, json.length + cost.parsingBytes() + cost.decodedBytes());
        Request<E, Object> request = (Request<E, Object>) operation.json().readRequest(json);
        if (json.length > MAX_UNMEASURED_BODY_BYTES) {
            requireFitsInMessage(operation, request);
        }
        EntityRef<E> receiver = OutsideCalls.keepingVersion(entity, operation.json(), json);
        resize(charge, json.length + cost.decodedBytes());
        access.authorize(new ApiCall(
                node, caller, operation.type(), target.id(), RequestJson.bodyOf(request), target.isWatch()));
        if (target.isWatch()) {
            return respondWith(ApiResponse.stream(
                    Objects.requireNonNull(operation.watchEncoding()).eventsOf(receiver.watch(request))));
        } else if (idempotency != null) {
            OutsideCalls.Sent sent = new OutsideCalls.Sent(operation.json().name(), json);
            return parent -> call(
                    operation, target.id(), encoder, () -> idempotency.send(receiver, request, sent, timeout, parent));
        }
        return parent -> call(
                operation,
                target.id(),
                encoder,
                () -> operation.isWatchable()
                        ? OutsideCalls.query(receiver, request, timeout, parent)
                        : OutsideCalls.ask(receiver, request, timeout, parent));
    }

    /** Sends an ask if there is room for its response, and converts the reply. */
    private CompletionStage<ApiResponse> call(
            Operation operation, String entityId, Executor encoder, Supplier<CompletionStage<Object>> ask) {
        ExpectedResponses.Reservation reservation = memory.expected().tryReserve(operation.json(), entityId);
        if (reservation == null) {
            return CompletableFuture.completedFuture(refuse(new ApiProblem(
                    ProblemType.OVERLOADED, "This node has no memory for the response now. Try again later.")));
        }
        return CompletableFuture.completedFuture(ask)
                .thenCompose(send -> {
                    CompletionStage<Object> sent = send.get();
                    return sent.thenCompose(reply -> {
                        if (!reservation.tryKeepReply(OutsideCalls.replyBytesOf(sent))) {
                            throw new ApiProblem(
                                    ProblemType.TIMEOUT,
                                    "This node has no memory for the reply. The request may have taken effect.");
                        }
                        return CompletableFuture.supplyAsync(() -> operation.toResponse(reply), encoder);
                    });
                })
                .exceptionally(failure -> refuse(operation.toProblem(failure)))
                .whenComplete((response, failure) -> reservation.release());
    }

    /** The ask would fail too, but with the same exception as for a broken reply, whose outcome is unknown. */
    private void requireFitsInMessage(Operation operation, Request<?, ?> request) {
        int limit = definition.maxMessageBytes();
        if (!operation.json().fitsIn(request, limit)) {
            throw new ApiProblem(
                    ProblemType.BODY_TOO_LARGE, "Once decoded, a request may have at most " + limit + " bytes.");
        }
    }

    private PreparedCall refuseMethod(String allowed) {
        return parent -> CompletableFuture.completedFuture(
                refuse(new ApiProblem(ProblemType.METHOD_NOT_ALLOWED, "This path supports only " + allowed + "."))
                        .with("Allow", allowed));
    }

    private static PreparedCall respondWith(ApiResponse response) {
        return parent -> CompletableFuture.completedFuture(response);
    }
}
