package dev.muster.sharding.behavior;

import dev.muster.sharding.Effect;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.UpcastRegistry;
import dev.muster.sharding.delivery.Reminders;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the constructor of one entity declares: its handlers, in their order, and its upcasts. */
public final class HandlerRegistry {
    private final String typeName;
    /** Each class of requests, and its handler behind it: one array, as each entity in memory has it. */
    private Object[] typesAndHandlers = {};
    /** What is done about answers to messages; null for most entities. */
    private @Nullable ResponseHandlers responseHandlers;
    /** Null once it is complete: stored forms are read with the upcasts of another instance. */
    private @Nullable UpcastRegistry upcasts;

    private boolean isConstructed;

    private static final class ResponseHandlers {
        private final Map<Class<?>, BiFunction<Object, @Nullable Object, Effect<?>>> replies = new HashMap<>();
        private final Map<Class<?>, BiFunction<Object, String, Effect<?>>> rejections = new HashMap<>();
        private @Nullable TaggedReplyHandler tagged;
    }

    HandlerRegistry(String typeName) {
        this.typeName = typeName;
    }

    /** Kept in one place, as each entity in memory has it. */
    String typeName() {
        return typeName;
    }

    /**
     * Checks that the entity is being constructed.
     *
     * @param callDescription what was called, for the failure
     */
    public void requireInConstructor(String callDescription) {
        if (isConstructed) {
            throw new IllegalStateException(callDescription + " of " + typeName + " must be called in the constructor");
        }
    }

    /** The constructor is over. */
    void markConstructed() {
        isConstructed = true;
        upcasts = null;
    }

    /**
     * What the constructor says about things stored in an earlier form.
     *
     * @throws IllegalStateException when the constructor is over
     */
    UpcastRegistry upcasts() {
        if (isConstructed) {
            throw new IllegalStateException("upcast(...) and other declarations about the stored events and states of "
                    + typeName + " must be called in its constructor");
        }
        if (upcasts == null) {
            upcasts = new UpcastRegistry();
        }
        return upcasts;
    }

    /** Declares the handler of one request class. */
    public void addRequestHandler(Class<?> requestType, Function<Object, Effect<?>> handler) {
        requireInConstructor(formatCall("on", requestType));
        int end = typesAndHandlers.length;
        if (indexOf(requestType) < end) {
            throw new IllegalStateException(typeName + " has two handlers for " + requestType.getSimpleName()
                    + "; keep one " + formatCall("on", requestType));
        }
        typesAndHandlers = Arrays.copyOf(typesAndHandlers, end + 2);
        typesAndHandlers[end] = requestType;
        typesAndHandlers[end + 1] = handler;
    }

    Set<Class<?>> handledRequestTypes() {
        Set<Class<?>> handled = new LinkedHashSet<>();
        for (int index = 0; index < typesAndHandlers.length; index += 2) {
            handled.add((Class<?>) typesAndHandlers[index]);
        }
        return handled;
    }

    /** Runs the handler of a request. */
    @SuppressWarnings("unchecked") // what is behind a class is what was added with it
    Effect<?> invokeHandler(Object request) {
        int index = indexOf(request.getClass());
        if (index == typesAndHandlers.length) {
            throw new IllegalArgumentException(
                    typeName + " has no handler for " + request.getClass().getSimpleName());
        }
        return ((Function<Object, Effect<?>>) typesAndHandlers[index + 1]).apply(request);
    }

    /** Declares what happens when a message of that class, which the entity has stored for another one, is answered. */
    public void addReplyHandler(Class<?> message, BiFunction<Object, @Nullable Object, Effect<?>> handler) {
        requireInConstructor(formatCall("onReply", message));
        if (getOrCreateResponseHandlers().replies.putIfAbsent(message, handler) != null) {
            throw duplicateHandlerError("onReply", message);
        }
    }

    /** The same when it is refused. */
    public void addRejectionHandler(Class<?> message, BiFunction<Object, String, Effect<?>> handler) {
        requireInConstructor(formatCall("onRejected", message));
        if (getOrCreateResponseHandlers().rejections.putIfAbsent(message, handler) != null) {
            throw duplicateHandlerError("onRejected", message);
        }
    }

    /** Declares what happens when a message is answered that was stored with a tag. */
    public void setTaggedReplyHandler(TaggedReplyHandler handler) {
        getOrCreateResponseHandlers().tagged = handler;
    }

    /** See {@link TaggedReplyHandler#attach}. Does nothing unless the entity is a workflow. */
    public void attachTaggedReplyHandler(TypeProtocol protocol, Supplier<@Nullable Reminders> reminders) {
        if (responseHandlers != null && responseHandlers.tagged != null) {
            responseHandlers.tagged.attach(protocol, reminders);
        }
    }

    /** What is to be done about the reply to a message; null if nothing. */
    @Nullable
    Supplier<Effect<?>> findReplyHandler(String tag, Object message, @Nullable Object reply) {
        TaggedReplyHandler tagged = findTaggedHandler(tag);
        if (tagged != null) {
            return tagged.handlerForReply(tag, reply);
        }
        var handler = responseHandlers == null ? null : responseHandlers.replies.get(message.getClass());
        return handler == null ? null : () -> handler.apply(message, reply);
    }

    /** The same when it was refused. */
    @Nullable
    Supplier<Effect<?>> findRejectionHandler(String tag, Object message, String reason) {
        TaggedReplyHandler tagged = findTaggedHandler(tag);
        if (tagged != null) {
            return () -> tagged.onRejected(tag, reason);
        }
        var handler = responseHandlers == null ? null : responseHandlers.rejections.get(message.getClass());
        return handler == null ? null : () -> handler.apply(message, reason);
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

    /** Whether there is any for answers to messages. */
    public boolean hasResponseHandlers() {
        return responseHandlers != null;
    }

    /** Where the class is among those that have a handler; behind the last if it is not. */
    private int indexOf(Class<?> requestType) {
        int index = 0;
        while (index < typesAndHandlers.length && typesAndHandlers[index] != requestType) {
            index += 2;
        }
        return index;
    }
}
