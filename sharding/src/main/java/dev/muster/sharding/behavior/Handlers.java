package dev.muster.sharding.behavior;

import dev.muster.sharding.Effect;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.Upcasts;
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
public final class Handlers {
    private final String typeName;
    /** Each class of requests, and its handler behind it: one array, as each entity in memory has it. */
    private Object[] pairs = {};
    /** What is done about answers to messages; null for most entities. */
    private @Nullable Reactions reactions;
    /** Null once it is complete: stored forms are read with the upcasts of another instance. */
    private @Nullable Upcasts upcasts;

    private boolean isComplete;

    private static final class Reactions {
        private final Map<Class<?>, BiFunction<Object, @Nullable Object, Effect<?>>> replies = new HashMap<>();
        private final Map<Class<?>, BiFunction<Object, String, Effect<?>>> rejections = new HashMap<>();
        private @Nullable TaggedAnswers tagged;
    }

    Handlers(String typeName) {
        this.typeName = typeName;
    }

    /** Kept in one place, as each entity in memory has it. */
    String typeName() {
        return typeName;
    }

    /**
     * Checks that the entity is being constructed.
     *
     * @param call what was called, for the failure
     */
    public void requireConstructor(String call) {
        if (isComplete) {
            throw new IllegalStateException(call + " of " + typeName + " must be called in the constructor");
        }
    }

    /** The constructor is over. */
    void complete() {
        isComplete = true;
        upcasts = null;
    }

    /**
     * What the constructor says about things stored in an earlier form.
     *
     * @throws IllegalStateException when the constructor is over
     */
    Upcasts upcasts() {
        if (isComplete) {
            throw new IllegalStateException(
                    "what " + typeName
                            + " says of stored events and states, by upcast(...) and the like, must be said in its constructor");
        }
        if (upcasts == null) {
            upcasts = new Upcasts();
        }
        return upcasts;
    }

    /** Declares the handler of one request class. */
    public void add(Class<?> requestType, Function<Object, Effect<?>> handler) {
        requireConstructor(call("on", requestType));
        int end = pairs.length;
        if (indexOf(requestType) < end) {
            throw new IllegalStateException(typeName + " has two handlers for " + requestType.getSimpleName()
                    + "; keep one " + call("on", requestType));
        }
        pairs = Arrays.copyOf(pairs, end + 2);
        pairs[end] = requestType;
        pairs[end + 1] = handler;
    }

    Set<Class<?>> handled() {
        Set<Class<?>> handled = new LinkedHashSet<>();
        for (int index = 0; index < pairs.length; index += 2) {
            handled.add((Class<?>) pairs[index]);
        }
        return handled;
    }

    /** Runs the handler of a request. */
    @SuppressWarnings("unchecked") // what is behind a class is what was added with it
    Effect<?> apply(Object request) {
        int index = indexOf(request.getClass());
        if (index == pairs.length) {
            throw new IllegalArgumentException(
                    typeName + " has no handler for " + request.getClass().getSimpleName());
        }
        return ((Function<Object, Effect<?>>) pairs[index + 1]).apply(request);
    }

    /** Declares what happens when a message of that class, which the entity has stored for another one, is answered. */
    public void addReply(Class<?> message, BiFunction<Object, @Nullable Object, Effect<?>> handler) {
        requireConstructor(call("onReply", message));
        if (reactions().replies.putIfAbsent(message, handler) != null) {
            throw twice("onReply", message);
        }
    }

    /** The same when it is refused. */
    public void addRejection(Class<?> message, BiFunction<Object, String, Effect<?>> handler) {
        requireConstructor(call("onRejected", message));
        if (reactions().rejections.putIfAbsent(message, handler) != null) {
            throw twice("onRejected", message);
        }
    }

    /** Declares what happens when a message is answered that was stored with a tag. */
    public void addTagged(TaggedAnswers answers) {
        reactions().tagged = answers;
    }

    /** See {@link TaggedAnswers#attach}. Does nothing unless the entity is a workflow. */
    public void attach(TypeProtocol protocol, Supplier<@Nullable Reminders> reminders) {
        if (reactions != null && reactions.tagged != null) {
            reactions.tagged.attach(protocol, reminders);
        }
    }

    /** What is to be done about the reply to a message; null if nothing. */
    @Nullable
    Supplier<Effect<?>> toReply(String tag, Object message, @Nullable Object reply) {
        TaggedAnswers tagged = tagged(tag);
        if (tagged != null) {
            return tagged.replied(tag, reply);
        }
        var handler = reactions == null ? null : reactions.replies.get(message.getClass());
        return handler == null ? null : () -> handler.apply(message, reply);
    }

    /** The same when it was refused. */
    @Nullable
    Supplier<Effect<?>> toRejection(String tag, Object message, String reason) {
        TaggedAnswers tagged = tagged(tag);
        if (tagged != null) {
            return () -> tagged.rejected(tag, reason);
        }
        var handler = reactions == null ? null : reactions.rejections.get(message.getClass());
        return handler == null ? null : () -> handler.apply(message, reason);
    }

    private @Nullable TaggedAnswers tagged(String tag) {
        TaggedAnswers tagged = tag.isEmpty() || reactions == null ? null : reactions.tagged;
        if (tagged != null) {
            tagged.requireKnown(tag);
        }
        return tagged;
    }

    private Reactions reactions() {
        if (reactions == null) {
            reactions = new Reactions();
        }
        return reactions;
    }

    private IllegalStateException twice(String method, Class<?> message) {
        return new IllegalStateException(typeName + " has two " + call(method, message) + "; keep one");
    }

    private static String call(String method, Class<?> type) {
        return method + "(" + type.getSimpleName() + ".class, ...)";
    }

    /** Whether there is any for answers to messages. */
    public boolean react() {
        return reactions != null;
    }

    /** Where the class is among those that have a handler; behind the last if it is not. */
    private int indexOf(Class<?> requestType) {
        int index = 0;
        while (index < pairs.length && pairs[index] != requestType) {
            index += 2;
        }
        return index;
    }
}
