package dev.muster.runtime.api;

import dev.muster.entities.foundation.observation.Tracer;
import dev.muster.entityapi.client.RequestJson;
import dev.muster.entityapi.json.JsonCost;
import dev.muster.entityapi.json.ProblemType;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.Node;
import dev.muster.runtime.http.IdempotencyHeaders;
import dev.muster.runtime.memory.ExpectedResponses;
import dev.muster.runtime.memory.HttpMemory;
import dev.muster.runtime.memory.RequestBodies;
import dev.muster.runtime.web.RetryStream;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.bridge.ExposedRequests;
import dev.muster.sharding.bridge.OutsideCalls;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes a request to the HTTP API from its arrival to its response. Thread safe.
 *
 * <p>A call has two phases. {@link #prepare} runs every check and sends nothing, so any failure in it is reported as
 * not applied, and a result that comes after its timeout can be dropped. It returns the action that sends the request,
 * and only the failures of that action can have an unknown outcome. Both phases call the application's code, so they run
 * on {@link CallThreads}.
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
    private final CallThreads threads;
    private final HttpMemory memory;
    private final ApiHandler handler = new ApiHandler(this);

    /** A call that has passed all checks. */
    private interface PreparedCall {
        CompletionStage<ApiResponse> send();
    }

    /**
     * A call that has been admitted.
     *
     * @param parent returns the parent of the call's span, or null if it is not traced
     * @param gone completes if the caller no longer waits
     */
    private record Admitted(
            ApiRequest http,
            RequestBodies.Charge charge,
            Supplier<Tracer.@Nullable Parent> parent,
            CompletionStage<?> gone,
            Instant receivedAt) {}

    /** Creates a dispatcher that refuses requests until it is {@linkplain #open opened}. */
    public ApiDispatcher(Node node, ApiDefinition definition) {
        this(node, definition, HOOK_TIMEOUT);
    }

    ApiDispatcher(Node node, ApiDefinition definition, Duration hookTimeout) {
        this.threads = new CallThreads(
                NodeThreads.of(node.system()), definition.access().hasHooks(), hookTimeout);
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

    /** See {@link RequestJson#requireNoSerializersIn}. */
    public void requireNoSerializersIn(Object mapper) {
        definition.operations().forEach(operation -> operation.json().requireNoSerializersIn(mapper));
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
    ApiResponse refuse(ApiProblem problem) {
        counters.countProblem(problem.type());
        return problem.toResponse();
    }

    /** Counts a problem that a server has found, and returns the response for the caller. */
    public ApiResponse refuse(ApiProblem problem, String method, Caller caller) {
        return finish(refuse(problem), method, caller, Instant.now());
    }

    /** Every response to a known caller leaves through here, so that a page can read it and a browser reconnects. */
    private ApiResponse finish(ApiResponse response, String method, Caller caller, Instant receivedAt) {
        boolean isRetried = RetryStream.replaces(
                response.status(), method, caller.header("Accept").orElse(null));
        ApiResponse sent = isRetried ? response.toRetryStream() : response;
        // The API either uses a key or sends nothing, so every keyed call can be repeated.
        boolean isKeyed = caller.header(IdempotencyHeaders.KEY).isPresent();
        return access.addCorsHeaders(
                isKeyed
                        ? sent.with(IdempotencyHeaders.NODE_TIME, IdempotencyHeaders.nodeTime(receivedAt))
                                .with(IdempotencyHeaders.KEY_USED, "1")
                        : sent,
                caller);
    }

    /** Returns the CORS headers for a caller, or null if it is refused. The hooks run for each request instead. */
    @Nullable
    Map<String, String> admitToSocket(Caller caller) {
        try {
            access.requireAdmitted(caller);
        } catch (ApiProblem refused) {
            return null;
        }
        return access.addCorsHeaders(ApiResponse.noContent(), caller).headers();
    }

    /** Counts a response if it opens a watch, and returns it. */
    ApiResponse countIfWatch(ApiResponse response) {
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
        threads.close();
    }

    /**
     * Like {@link ApiHandler#handle}.
     *
     * @param gone completes if the caller no longer waits. Once the request has been sent, the call then gives up its
     *     place and its memory, and ends with a response that nobody needs
     */
    public CompletionStage<ApiResponse> dispatch(ApiRequest request, CompletionStage<?> gone) {
        Tracer.Parent parent;
        try {
            parent = CallerTrace.capture(node.system(), request.caller());
        } catch (RuntimeException | Error e) { // The tracer is the application's code.
            return CompletableFuture.completedStage(refuse(ApiProblem.ofUnsent(e), request.method(), request.caller()));
        }
        return admit(request, () -> parent, gone).thenApply(this::countIfWatch);
    }

    /** Like {@link #dispatch}, but calls no tracer on this thread, and counts no watch, which may still be refused. */
    CompletionStage<ApiResponse> dispatchFromEventLoop(ApiRequest request, CompletionStage<?> gone) {
        return admit(request, () -> CallerTrace.capture(node.system(), request.caller()), gone);
    }

    private CompletionStage<ApiResponse> admit(
            ApiRequest request, Supplier<Tracer.@Nullable Parent> parent, CompletionStage<?> gone) {
        Caller caller = request.caller();
        int bodyBytes = request.body().length;
        InetAddress address = caller.address().orElse(null);
        RequestBodies.Charge charge = memory.bodies().open(address);
        try {
            access.requireAdmitted(caller);
            if (request.method().equals("OPTIONS") && caller.header("Origin").isPresent()) {
                return CompletableFuture.completedStage(
                        finish(access.respondToPreflight(caller), request.method(), caller, Instant.now()));
            } else if (bodyBytes > settings().maxBodyBytes()) {
                throw new ApiProblem(
                        ProblemType.BODY_TOO_LARGE,
                        "A body may have at most " + settings().maxBodyBytes() + " bytes.");
            } else if (!memory.unsent().admits(address)) {
                throw new ApiProblem(ProblemType.OVERLOADED, "Earlier responses to this address have not been read.");
            }
            resize(charge, bodyBytes);
            admission.acquire();
        } catch (RuntimeException e) {
            charge.close();
            return CompletableFuture.completedStage(refuse(ApiProblem.ofUnsent(e), request.method(), caller));
        }
        return start(new Admitted(request, charge, parent, gone, Instant.now()));
    }

    /** Attaches the later steps first, so that none of them can run on the calling thread. */
    private CompletionStage<ApiResponse> start(Admitted call) {
        String method = call.http().method();
        Caller caller = call.http().caller();
        RequestBodies.Charge charge = call.charge();
        CompletableFuture<PreparedCall> prepared = new CompletableFuture<>();
        CompletableFuture<ApiResponse> result = prepared.exceptionally(
                        failure -> respondWith(refuse(ApiProblem.ofUnsent(failure))))
                .thenCompose(PreparedCall::send)
                .handle((response, failure) -> {
                    charge.close();
                    admission.release();
                    if (failure == null && response.status() < 400 && response.events() == null) {
                        counters.countSuccess();
                    }
                    return finish(
                            failure == null ? response : refuse(ApiProblem.ofSent(failure)),
                            method,
                            caller,
                            call.receivedAt());
                });
        threads.check(() -> prepare(call), prepared);
        return result.minimalCompletionStage();
    }

    private static void resize(RequestBodies.Charge charge, long bytes) {
        if (!charge.tryResize(bytes)) {
            throw ApiProblem.noRoomForBody();
        }
    }

    private PreparedCall prepare(Admitted call) {
        ApiRequest request = call.http();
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
                ? prepareEntityCall(call, access.addContext(caller), target, operation.forCaller(caller))
                : refuseMethod(method);
    }

    @SuppressWarnings("unchecked") // The definition has checked that the entity type handles the request.
    private <E extends Entity<E>> PreparedCall prepareEntityCall(
            Admitted call, Caller caller, RequestParser.Target target, Operation operation) {
        ApiRequest http = call.http();
        RequestBodies.Charge charge = call.charge();
        EntityRef<E> entity;
        try {
            entity = node.entity((Class<E>) operation.type(), target.id()).withContext(caller.context());
        } catch (IllegalArgumentException invalidId) {
            throw ApiProblem.invalid(String.valueOf(invalidId.getMessage()));
        }
        Duration timeout = RequestParser.parseTimeout(caller);
        OutsideCalls.Key key = RequestParser.parseIdempotencyKey(caller, call.receivedAt());
        if (key != null && !operation.acceptsIdempotencyKey()) {
            throw ApiProblem.invalid(
                    target.type() + " stores nothing, so it cannot honor an " + IdempotencyHeaders.KEY);
        } else if (key == null && definition.requiresKey(operation)) {
            throw ApiProblem.invalid("this request requires an " + IdempotencyHeaders.KEY
                    + " header, with a new value for each action and the same one for its retries");
        }
        byte[] json = target.isWatch() ? operation.readWatchedQuery(http.rawQuery()) : RequestParser.readJsonBody(http);
        JsonCost cost = JsonCost.of(json);
        resize(charge, json.length + cost.parsingBytes() + cost.decodedBytes());
        Request<E, Object> request = (Request<E, Object>) operation.json().readRequest(json);
        if (json.length > MAX_UNMEASURED_BODY_BYTES) {
            requireFitsInMessage(operation, request);
        }
        EntityRef<E> receiver = OutsideCalls.referenceFor(entity, operation.json(), json);
        resize(charge, json.length + cost.decodedBytes());
        ApiCall apiCall =
                new ApiCall(node, caller, operation.type(), target.id(), RequestJson.bodyOf(request), target.isWatch());
        access.authorize(apiCall);
        if (target.isWatch()) {
            access.checkWatch(apiCall);
            return respondWith(ApiResponse.stream(eventsOf(operation, receiver.watch(request), apiCall)));
        }
        Tracer.Parent parent = call.parent().get();
        Supplier<CompletionStage<Object>> ask;
        if (key != null) {
            OutsideCalls.Sent sent = new OutsideCalls.Sent(
                    operation.json().name(), json, caller.principal().orElse(null));
            ask = () -> OutsideCalls.askOnce(receiver, request, sent, key, timeout, parent);
        } else if (operation.isWatchable()) {
            ask = () -> OutsideCalls.query(receiver, request, timeout, parent);
        } else {
            ask = () -> OutsideCalls.ask(receiver, request, timeout, parent);
        }
        return () -> send(operation, target.id(), ask, call.gone());
    }

    /** A watch is not public if the application's own server has authenticated its caller. */
    private ServerSentEvents eventsOf(Operation operation, Flow.Publisher<?> watch, ApiCall call) {
        if (access.watchCheck() != null) {
            return operation.watchEncoding().eventsOf(watch, () -> checkAgain(call));
        }
        ServerSentEvents events = operation.watchEncoding().eventsOf(watch, null);
        return call.caller().principal().isPresent() ? events : events.withPublicAccess();
    }

    private CompletionStage<Boolean> checkAgain(ApiCall call) {
        CompletableFuture<Boolean> isAllowed = new CompletableFuture<>();
        threads.check(
                () -> {
                    access.checkWatch(call);
                    return true;
                },
                isAllowed);
        return isAllowed;
    }

    /** Sends an ask if there is room for its response, and converts the reply unless the caller has gone. */
    private CompletionStage<ApiResponse> send(
            Operation operation, String entityId, Supplier<CompletionStage<Object>> ask, CompletionStage<?> gone) {
        ExpectedResponses.Reservation reservation = memory.expected().tryReserve(operation.json(), entityId);
        if (reservation == null) {
            return CompletableFuture.completedFuture(refuse(new ApiProblem(
                    ProblemType.OVERLOADED, "This node has no memory for the response now. Try again later.")));
        }
        return CompletableFuture.completedFuture(ask)
                .thenCompose(send -> {
                    CompletionStage<Object> sent = send.get();
                    return unlessGone(sent, gone).thenCompose(reply -> {
                        if (!reservation.tryKeepReply(OutsideCalls.replyBytesOf(sent))) {
                            throw new ApiProblem(
                                    ProblemType.TIMEOUT,
                                    "This node has no memory for the reply. The request may have taken effect.");
                        }
                        return CompletableFuture.supplyAsync(() -> operation.toResponse(reply), threads.codecs());
                    });
                })
                .exceptionally(failure -> refuse(operation.toProblem(failure)))
                .whenComplete((response, failure) -> reservation.release());
    }

    /** The result drops its callbacks when it completes, so an ask that is still waiting retains nothing of the call. */
    private static <T> CompletionStage<T> unlessGone(CompletionStage<T> reply, CompletionStage<?> gone) {
        CompletableFuture<T> first = new CompletableFuture<>();
        Object unusedReply = reply.whenComplete((value, failure) -> {
            if (failure == null) {
                first.complete(value);
            } else {
                first.completeExceptionally(failure);
            }
        });
        Object unusedGone = gone.thenRun(() -> {
            if (!first.isDone()) {
                first.completeExceptionally(new ApiProblem(ProblemType.TIMEOUT, "The caller has stopped waiting."));
            }
        });
        return first;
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
        return () -> CompletableFuture.completedFuture(
                refuse(new ApiProblem(ProblemType.METHOD_NOT_ALLOWED, "This path supports only " + allowed + "."))
                        .with("Allow", allowed));
    }

    private static PreparedCall respondWith(ApiResponse response) {
        return () -> CompletableFuture.completedFuture(response);
    }
}
