package dev.muster.sharding.behavior;

import dev.muster.sharding.Effect;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The handlers of one entity, in the order of their declaration. */
final class Handlers {
    private final String typeName;
    /** Each class of requests, and its handler behind it: one array, as each entity in memory has it. */
    private Object[] pairs = {};
    /** What is done about answers to messages; null for most entities. */
    private @Nullable Reactions reactions;

    private static final class Reactions {
        private final Map<Class<?>, BiFunction<Object, @Nullable Object, Effect<?>>> replies = new HashMap<>();
        private final Map<Class<?>, BiFunction<Object, String, Effect<?>>> rejections = new HashMap<>();
        private @Nullable TaggedAnswers tagged;
    }

    Handlers(String typeName) {
        this.typeName = typeName;
    }

    String typeName() {
        return typeName;
    }

    void add(Class<?> requestType, Function<Object, Effect<?>> handler) {
        int end = pairs.length;
        if (indexOf(requestType) < end) {
            throw new IllegalStateException(typeName + " has two handlers for " + requestType.getSimpleName()
                    + "; keep one on(" + requestType.getSimpleName() + ".class, ...)");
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

    void addReply(Class<?> message, BiFunction<Object, @Nullable Object, Effect<?>> handler) {
        if (reactions().replies.putIfAbsent(message, handler) != null) {
            throw twice("onReply", message);
        }
    }

    void addRejection(Class<?> message, BiFunction<Object, String, Effect<?>> handler) {
        if (reactions().rejections.putIfAbsent(message, handler) != null) {
            throw twice("onRejected", message);
        }
    }

    void addTagged(TaggedAnswers answers) {
        reactions().tagged = answers;
    }

    /** What is done about answers to messages with a tag; null if nothing. */
    @Nullable
    TaggedAnswers tagged() {
        return reactions == null ? null : reactions.tagged;
    }

    private Reactions reactions() {
        if (reactions == null) {
            reactions = new Reactions();
        }
        return reactions;
    }

    private IllegalStateException twice(String method, Class<?> message) {
        return new IllegalStateException(
                typeName + " has two " + method + "(" + message.getSimpleName() + ".class, ...); keep one");
    }

    /** Whether there is any for answers to messages. */
    boolean react() {
        return reactions != null;
    }

    boolean hasReply(Class<?> message) {
        return reactions != null && reactions.replies.containsKey(message);
    }

    boolean hasRejection(Class<?> message) {
        return reactions != null && reactions.rejections.containsKey(message);
    }

    /** Runs what is to be done about the reply to a message. */
    Effect<?> applyReply(Object message, @Nullable Object reply) {
        return Objects.requireNonNull(reactions().replies.get(message.getClass()))
                .apply(message, reply);
    }

    /** The same when it was refused. */
    Effect<?> applyRejection(Object message, String reason) {
        return Objects.requireNonNull(reactions().rejections.get(message.getClass()))
                .apply(message, reason);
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
