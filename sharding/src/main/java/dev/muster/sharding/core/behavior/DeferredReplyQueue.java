package dev.muster.sharding.core.behavior;

import dev.muster.sharding.spi.WaitingReplies;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO queue of callers whose replies are deferred until the same condition holds. Not thread safe: one entity owns
 * it.
 */
public final class DeferredReplyQueue implements WaitingReplies {
    private final Deque<Caller> callers = new ArrayDeque<>();

    /** Null until there is one. */
    private @Nullable Deque<Caller> keyedCallers;

    /** A caller that is waiting for a deferred reply. */
    public interface Caller {
        void reply(@Nullable Object value);

        void reject(@Nullable String code, String reason);

        /** Fails the request as overloaded, because it was evicted from a full queue. */
        void failOverloaded();
    }

    /** Adds a caller. If the queue is full, the oldest caller is evicted and fails as overloaded. */
    public void add(Caller caller) {
        if (callers.size() >= MAX_WAITING) {
            callers.remove().failOverloaded();
        }
        callers.add(caller);
    }

    /** Adds a caller that other callers must not evict, because its retry would run the handler again. */
    public void addKeyed(Caller caller) {
        if (keyedCallers == null) {
            keyedCallers = new ArrayDeque<>();
        }
        keyedCallers.add(caller);
    }

    public void removeKeyed(Caller caller) {
        if (keyedCallers != null) {
            keyedCallers.remove(caller);
        }
    }

    /** Sends the same reply to all waiting callers and empties the queue. */
    @Override
    public void replyAll(@Nullable Object value) {
        completeAll(caller -> caller.reply(value));
    }

    /** Rejects all waiting callers and empties the queue. */
    @Override
    public void rejectAll(@Nullable String code, String reason) {
        completeAll(caller -> caller.reject(code, reason));
    }

    @Override
    public int size() {
        return callers.size() + (keyedCallers == null ? 0 : keyedCallers.size());
    }

    private void completeAll(Consumer<Caller> action) {
        List<Caller> waiting = new ArrayList<>(callers);
        if (keyedCallers != null) {
            waiting.addAll(keyedCallers);
            keyedCallers = null;
        }
        callers.clear();
        waiting.forEach(action);
    }
}
