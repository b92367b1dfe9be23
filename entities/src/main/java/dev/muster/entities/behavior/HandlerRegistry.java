package dev.muster.entities.behavior;

import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.protocol.UpcastRegistry;
import dev.muster.entityapi.spi.CallService;
import dev.muster.sharding.Effect;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The handlers and upcasts that the constructor of one entity instance registers. Registration is closed when the
 * constructor ends.
 */
public final class HandlerRegistry {
    private final String typeName;
    /**
     * Alternating request classes and their handlers. A flat array is smaller than a map, and every active entity has
     * one.
     */
    private Object[] typesAndHandlers = {};
    /** The handlers for replies to and rejections of outbox messages. Null for most entities. */
    private @Nullable ResponseHandlers responseHandlers;
    /** Null after construction, because stored data is decoded with the upcasts of another instance. */
    private @Nullable EventConversions conversions;

    /** Null unless the entity checks requests or stores their contexts. */
    private @Nullable ContextRules contextRules;

    private boolean isConstructed;

    private record ContextRules(@Nullable BiConsumer<Object, RequestContext> check, List<String> storedKeys) {}

    private static final class ResponseHandlers {
        private final Map<Class<?>, BiFunction<Object, @Nullable Object, Effect<?>>> replies = new HashMap<>();
        private final Map<Class<?>, BiFunction<Object, RequestRejected, Effect<?>>> rejections = new HashMap<>();
        private Map<Class<?>, CallService> services = Map.of();
        private @Nullable TaggedReplyHandler tagged;
    }

    HandlerRegistry(String typeName) {
        this.typeName = typeName;
    }

    /** Returns the entity type's name. It is stored only here, to save a field in every active entity. */
    public String typeName() {
        return typeName;
    }

    /**
     * Throws {@link IllegalStateException} if the entity's constructor has ended.
     *
     * @param callDescription the method that was called, for the error message
     */
    public void requireInConstructor(String callDescription) {
        if (isConstructed) {
            throw new IllegalStateException(callDescription + " of " + typeName + " must be called in the constructor");
        }
    }

    void markConstructed() {
        isConstructed = true;
        conversions = null;
    }

    /**
     * Returns the upcasts that the constructor registers for data stored in an older schema.
     *
     * @throws IllegalStateException if the constructor has ended
     */
    UpcastRegistry upcasts() {
        return conversions().registry();
    }

    /** Like {@link #upcasts}, for the conversions of events. */
    EventConversions conversions() {
        if (isConstructed) {
            throw new IllegalStateException("upcast(...) and other declarations about the stored events and states of "
                    + typeName + " must be called in its constructor");
        }
        if (conversions == null) {
            conversions = new EventConversions();
        }
        return conversions;
    }

    /**
     * Resolves what the constructor has declared for sealed types. This runs once for each type, at startup.
     *
     * @throws IllegalArgumentException if two declarations apply equally to a record
     */
    public void resolveSupertypes() {
        conversions().flush(typeName);
        if (responseHandlers != null) {
            var unusedReplies = Supertypes.expand(responseHandlers.replies, typeName, "onReply");
            var unusedRejections = Supertypes.expand(responseHandlers.rejections, typeName, "onRejected");
        }
    }

    /**
     * Checks a message before it is stored. Its supertypes may not be sealed, so startup may not have seen its class.
     *
     * @throws IllegalArgumentException if two handlers apply equally to its reply or its rejection
     */
    void requireUnambiguousHandlers(Object message) {
        var unusedReply = selectReplyHandler(message);
        var unusedRejection = selectRejectionHandler(message);
    }

    /** Registers the handler for one request class. */
    public void addRequestHandler(Class<?> requestType, Function<Object, Effect<?>> handler) {
        if (isConstructed) { // Every activation passes here, so the text is built only for the error.
            requireInConstructor(formatCall("on", requestType));
        }
        int end = typesAndHandlers.length;
        if (indexOf(requestType) < end) {
            throw new IllegalStateException(typeName + " has two handlers for " + requestType.getSimpleName()
                    + "; keep one " + formatCall("on", requestType));
        }
        typesAndHandlers = Arrays.copyOf(typesAndHandlers, end + 2);
        typesAndHandlers[end] = requestType;
        typesAndHandlers[end + 1] = handler;
    }

    /** Registers a handler that only reads. */
    public void addQueryHandler(Class<?> requestType, Function<Object, Effect<?>> handler) {
        addRequestHandler(requestType, new QueryHandler(handler));
    }

    private record QueryHandler(Function<Object, Effect<?>> handler) implements Function<Object, Effect<?>> {
        @Override
        public Effect<?> apply(Object query) {
            Effect<?> effect = handler.apply(query);
            if (effect instanceof Effect.Write<?, ?>
                    || effect instanceof Effect.Save<?, ?>
                    || effect instanceof Effect.Forget<?, ?>) {
                throw new IllegalStateException(
                        "the handler of " + query.getClass().getSimpleName()
                                + " is registered with onQuery(...), so it must not persist, save or forget; register it with on(...)");
            }
            return effect;
        }
    }

    /** Returns the request classes whose handlers only read. */
    public Set<Class<?>> queryTypes() {
        Set<Class<?>> queries = handledRequestTypes();
        queries.removeIf(type -> !(typesAndHandlers[indexOf(type) + 1] instanceof QueryHandler));
        return queries;
    }

    /** A call is a request of the entity, so that its protocol, its upcasts and the checks of releases cover it. */
    void addService(Class<?> callType, CallService service) {
        requireInConstructor(formatCall("onCall", callType));
        // A rejection would end a reminder or a message that an earlier release has stored with this record.
        addRequestHandler(callType, call -> {
            throw misusedCallError(call);
        });
        ResponseHandlers handlers = getOrCreateResponseHandlers();
        handlers.services = handlers.services.isEmpty() ? new HashMap<>(2) : handlers.services;
        handlers.services.put(callType, service);
    }

    /** Throws {@link IllegalArgumentException} if a request that is about to be stored is one of this entity's calls. */
    void requireNoCall(Object request) {
        if (responseHandlers != null && responseHandlers.services.containsKey(request.getClass())) {
            throw misusedCallError(request);
        }
    }

    private IllegalArgumentException misusedCallError(Object call) {
        return new IllegalArgumentException(call.getClass().getSimpleName() + " is a call that " + typeName
                + " makes to a service, so it cannot be sent or scheduled; store it with thenCall(...) in a handler");
    }

    /** Returns the rate limits of the entity's stored calls, ordered by name. */
    public List<RateLimit> callLimits() {
        return responseHandlers == null
                ? List.of()
                : responseHandlers.services.values().stream()
                        .flatMap(service -> Stream.ofNullable(service.limit()))
                        .sorted(Comparator.comparing(RateLimit::name))
                        .toList();
    }

    /** Returns the function that makes a call, or throws {@link IllegalArgumentException} if there is none. */
    public CallService requireService(Object call) {
        CallService service = responseHandlers == null ? null : responseHandlers.services.get(call.getClass());
        if (service == null) {
            throw new IllegalArgumentException(typeName + " has no function for the call "
                    + call.getClass().getSimpleName() + "; register one with " + formatCall("onCall", call.getClass())
                    + " in its constructor");
        }
        return service;
    }

    Set<Class<?>> handledRequestTypes() {
        Set<Class<?>> handled = new LinkedHashSet<>();
        for (int index = 0; index < typesAndHandlers.length; index += 2) {
            handled.add((Class<?>) typesAndHandlers[index]);
        }
        return handled;
    }

    @SuppressWarnings("unchecked") // each class is followed by the handler that was registered for it
    Effect<?> invokeHandler(Object request) {
        int index = indexOf(request.getClass());
        if (index == typesAndHandlers.length) {
            throw new IllegalArgumentException(
                    typeName + " has no handler for " + request.getClass().getSimpleName());
        }
        return ((Function<Object, Effect<?>>) typesAndHandlers[index + 1]).apply(request);
    }

    void setRequestCheck(BiConsumer<Object, RequestContext> check) {
        requireInConstructor("checkRequests(...)");
        if (requestCheck() != null) {
            throw new IllegalStateException(typeName + " has two checkRequests(...); combine them in one");
        }
        contextRules = new ContextRules(check, storedContextKeys());
    }

    public @Nullable BiConsumer<Object, RequestContext> requestCheck() {
        return contextRules == null ? null : contextRules.check();
    }

    void addStoredContextKeys(List<String> keys) {
        requireInConstructor("storeContextWithEvents(...)");
        List<String> all = new ArrayList<>(storedContextKeys());
        keys.forEach(key -> all.add(RequestContext.requireValidKey(key)));
        contextRules = new ContextRules(requestCheck(), all);
    }

    public List<String> storedContextKeys() {
        return contextRules == null ? List.of() : contextRules.storedKeys();
    }

    /** Registers the handler for replies to outbox messages of the given class or its subtypes. */
    public void addReplyHandler(Class<?> message, BiFunction<Object, @Nullable Object, Effect<?>> handler) {
        requireInConstructor(formatCall("onReply", message));
        if (getOrCreateResponseHandlers().replies.putIfAbsent(message, handler) != null) {
            throw duplicateHandlerError("onReply", message);
        }
    }

    /** Registers the handler for rejections of outbox messages of the given class or its subtypes. */
    public void addRejectionHandler(Class<?> message, BiFunction<Object, RequestRejected, Effect<?>> handler) {
        requireInConstructor(formatCall("onRejected", message));
        if (getOrCreateResponseHandlers().rejections.putIfAbsent(message, handler) != null) {
            throw duplicateHandlerError("onRejected", message);
        }
    }

    /** Registers the handler for replies to and rejections of all outbox messages that carry a tag. */
    public void setTaggedReplyHandler(TaggedReplyHandler handler) {
        getOrCreateResponseHandlers().tagged = handler;
    }

    /** See {@link TaggedReplyHandler#attach}. Does nothing unless the entity is a workflow. */
    public void attachTaggedReplyHandler(TypeProtocol protocol, Supplier<@Nullable DeliveryTracker> tracker) {
        if (responseHandlers != null && responseHandlers.tagged != null) {
            responseHandlers.tagged.attach(protocol, tracker);
        }
    }

    /** See {@link TaggedReplyHandler#isRejectionHarmless}. */
    public boolean isRejectionHarmless(Class<?> request) {
        return responseHandlers != null
                && responseHandlers.tagged != null
                && responseHandlers.tagged.isRejectionHarmless(request);
    }

    /** Returns the handler for the reply to an outbox message, bound to its arguments, or null if there is none. */
    @Nullable
    Supplier<Effect<?>> findReplyHandler(String tag, Object message, @Nullable Object reply) {
        TaggedReplyHandler tagged = findTaggedHandler(tag);
        if (tagged != null) {
            return tagged.handlerForReply(tag, reply);
        }
        var handler = selectReplyHandler(message);
        return handler == null ? null : () -> handler.apply(message, reply);
    }

    /** Returns the handler for the rejection of an outbox message, bound to its arguments, or null if there is none. */
    @Nullable
    Supplier<Effect<?>> findRejectionHandler(
            String tag, Object message, @Nullable String code, String reason, RequestOutcome outcome) {
        TaggedReplyHandler tagged = findTaggedHandler(tag);
        if (tagged != null) {
            return () -> tagged.onRejected(tag, code, reason);
        }
        var handler = selectRejectionHandler(message);
        return handler == null
                ? null
                : () -> handler.apply(
                        message,
                        code == null ? new RequestRejected(reason) : RequestRejected.withCode(code, reason, outcome));
    }

    /** Returns whether an {@code onRejected} handler or a workflow gets the rejection of an outbox message. */
    public boolean hasRejectionHandler(String tag, Object message) {
        return findTaggedHandler(tag) != null || selectRejectionHandler(message) != null;
    }

    /** Returns whether an {@code onReply} handler or a workflow gets the reply to an outbox message. */
    public boolean hasReplyHandler(String tag, Object message) {
        return findTaggedHandler(tag) != null || selectReplyHandler(message) != null;
    }

    private @Nullable BiFunction<Object, @Nullable Object, Effect<?>> selectReplyHandler(Object message) {
        return responseHandlers == null
                ? null
                : Supertypes.select(responseHandlers.replies, message.getClass(), typeName, "onReply");
    }

    private @Nullable BiFunction<Object, RequestRejected, Effect<?>> selectRejectionHandler(Object message) {
        return responseHandlers == null
                ? null
                : Supertypes.select(responseHandlers.rejections, message.getClass(), typeName, "onRejected");
    }

    /** See {@link TaggedReplyHandler#chooseContext}. */
    public RequestContext chooseContext(@Nullable Class<?> request, RequestContext ofInput) {
        return responseHandlers == null || responseHandlers.tagged == null
                ? ofInput
                : responseHandlers.tagged.chooseContext(request, ofInput);
    }

    /** See {@link TaggedReplyHandler#isRepeatedStart}. */
    public boolean isRepeatedStart(Object request) {
        return responseHandlers != null
                && responseHandlers.tagged != null
                && responseHandlers.tagged.isRepeatedStart(request);
    }

    /** See {@link TaggedReplyHandler#admitKeyedRequest}. */
    public boolean admitKeyedRequest(Object request, long firstTriedMillis) {
        return responseHandlers == null
                || responseHandlers.tagged == null
                || responseHandlers.tagged.admitKeyedRequest(request, firstTriedMillis);
    }

    TaggedReplyHandler.@Nullable Outcome findOutcome() {
        return responseHandlers == null || responseHandlers.tagged == null
                ? null
                : responseHandlers.tagged.findOutcome();
    }

    List<DeliveryEntry> entriesForStoredReply() {
        return responseHandlers == null || responseHandlers.tagged == null
                ? List.of()
                : responseHandlers.tagged.entriesForStoredReply();
    }

    private @Nullable TaggedReplyHandler findTaggedHandler(String tag) {
        TaggedReplyHandler tagged = tag.isEmpty() || responseHandlers == null ? null : responseHandlers.tagged;
        if (tagged != null) {
            tagged.requireKnownTag(tag);
        }
        return tagged;
    }

    private ResponseHandlers getOrCreateResponseHandlers() {
        if (responseHandlers == null) {
            responseHandlers = new ResponseHandlers();
        }
        return responseHandlers;
    }

    private IllegalStateException duplicateHandlerError(String method, Class<?> message) {
        return new IllegalStateException(typeName + " has two " + formatCall(method, message) + "; keep one");
    }

    private static String formatCall(String method, Class<?> type) {
        return method + "(" + type.getSimpleName() + ".class, ...)";
    }

    /** Returns whether any handler is registered for replies to or rejections of outbox messages. */
    public boolean hasResponseHandlers() {
        return responseHandlers != null;
    }

    /** Returns the index of a request class in the handler array, or the array's length if the class has no handler. */
    private int indexOf(Class<?> requestType) {
        int index = 0;
        while (index < typesAndHandlers.length && typesAndHandlers[index] != requestType) {
            index += 2;
        }
        return index;
    }
}
