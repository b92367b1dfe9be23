package dev.muster.entities.behavior;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.ExpiringAsk;
import dev.muster.entityapi.spi.WaitingReplies;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO queue of callers whose replies are deferred until the same condition holds. Not thread safe: one entity owns
 * it.
 */
public final class DeferredReplyQueue implements WaitingReplies {
    /** The most time that a rejection gets to reach a caller before its timeout. */
    private static final long MAX_RETURN_MILLIS = 500;

    private final Deque<Caller> callers = new ArrayDeque<>();
    private final Supplier<@Nullable EncodedReply> rejectionAtDeadline;

    /** Null until there is one. */
    private @Nullable Deque<Caller> keyedCallers;

    private @Nullable Runnable deadlineCheck;

    /** A caller that is waiting for a deferred reply. */
    public interface Caller {
        void reply(@Nullable Object value);

        void reject(BehaviorOutput.Reject rejection);

        /** Fails the request as overloaded, because it was evicted from a full queue. */
        void failOverloaded();

        /** Ends the wait with a failure that is not stored. A request that has a start mark gets that instead. */
        void abandon(EncodedReply failure);

        /** Returns the ask that waits, or null if the sender has no timeout. */
        @Nullable
        ExpiringAsk ask();

        /** Returns whether the caller has stopped waiting. */
        boolean isGone();
    }

    public DeferredReplyQueue() {
        this(() -> null);
    }

    /**
     * Creates a queue that can tell a caller why it has waited in vain.
     *
     * @param rejectionAtDeadline returns what a caller gets just before its timeout, or null to let it time out
     */
    public DeferredReplyQueue(Supplier<@Nullable EncodedReply> rejectionAtDeadline) {
        this.rejectionAtDeadline = rejectionAtDeadline;
    }

    /**
     * Rejects the callers that are about to time out, if the queue currently has a rejection for them.
     *
     * @return when to call this again, or null if there is no need to until a caller is added
     */
    public @Nullable Duration rejectCallersAtDeadline() {
        EncodedReply rejection = rejectionAtDeadline.get();
        if (rejection == null) {
            return null;
        }
        long nextMillis = Long.MAX_VALUE;
        for (Caller caller : allCallers()) {
            ExpiringAsk ask = caller.ask();
            long remainingMillis = ask == null ? -1 : ask.callerRemainingMillis();
            if (ask == null || remainingMillis < 0) {
                continue;
            }
            long dueMillis = remainingMillis - Math.min(MAX_RETURN_MILLIS, ask.timeoutMillis() / 4);
            if (dueMillis > 0) {
                nextMillis = Math.min(nextMillis, dueMillis);
            } else {
                callers.remove(caller);
                caller.abandon(rejection);
            }
        }
        return nextMillis == Long.MAX_VALUE ? null : Duration.ofMillis(nextMillis);
    }

    /** Sets the host's action that calls {@link #rejectCallersAtDeadline} now, and again when that is due. */
    public void setDeadlineCheck(Runnable check) {
        deadlineCheck = check;
    }

    /** Is called when the queue has got a rejection for callers that may already be waiting. */
    public void checkDeadlines() {
        if (deadlineCheck != null) {
            deadlineCheck.run();
        }
    }

    /**
     * Adds a caller. A full queue first drops the callers that have stopped waiting. If there are none, the oldest
     * caller is evicted and fails as overloaded.
     */
    public void add(Caller caller) {
        if (callers.size() >= MAX_WAITING) {
            for (Iterator<Caller> waiting = callers.iterator(); waiting.hasNext(); ) {
                Caller next = waiting.next();
                if (next.isGone()) {
                    waiting.remove();
                    next.failOverloaded();
                }
            }
        }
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
        rejectAll(new BehaviorOutput.Reject(code, reason));
    }

    public void rejectAll(BehaviorOutput.Reject rejection) {
        completeAll(caller -> caller.reject(rejection));
    }

    /** Fails all waiting callers without storing the failure, and empties the queue. */
    void abandonAll(EncodedReply failure) {
        completeAll(caller -> caller.abandon(failure));
    }

    @Override
    public int size() {
        return callers.size() + (keyedCallers == null ? 0 : keyedCallers.size());
    }

    /** Returns whether a caller is still waiting. */
    public boolean isAwaited() {
        return allCallers().stream().anyMatch(caller -> !caller.isGone());
    }

    private void completeAll(Consumer<Caller> action) {
        List<Caller> waiting = allCallers();
        keyedCallers = null;
        callers.clear();
        waiting.forEach(action);
    }

    private List<Caller> allCallers() {
        List<Caller> all = new ArrayList<>(callers);
        if (keyedCallers != null) {
            all.addAll(keyedCallers);
        }
        return all;
    }
}
