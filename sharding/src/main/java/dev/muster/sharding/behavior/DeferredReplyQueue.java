package dev.muster.sharding.behavior;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The requests that wait for the same thing, in the order in which they came. Not thread safe: an entity owns it. */
public final class DeferredReplyQueue {
    /** So many may wait. */
    public static final int MAX_WAITING = 1000;

    private final Deque<Caller> callers = new ArrayDeque<>();

    /** Whoever waits for an answer. */
    public interface Caller {
        /** Answers with a value. */
        void reply(@Nullable Object value);

        /** Answers with a refusal. */
        void reject(String reason);

        /** Others have come who take its place. */
        void failOverloaded();
    }

    /** One more waits. */
    public void add(Caller caller) {
        if (callers.size() >= MAX_WAITING) {
            callers.remove().failOverloaded();
        }
        callers.add(caller);
    }

    /** Answers all with a value. */
    public void replyAll(@Nullable Object value) {
        completeAll(caller -> caller.reply(value));
    }

    /** Answers all with a refusal. */
    public void rejectAll(String reason) {
        completeAll(caller -> caller.reject(reason));
    }

    /** How many wait. */
    public int size() {
        return callers.size();
    }

    private void completeAll(Consumer<Caller> action) {
        List<Caller> waiting = List.copyOf(callers);
        callers.clear();
        waiting.forEach(action);
    }
}
