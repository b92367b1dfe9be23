package dev.muster.entities.outbox;

import dev.muster.entities.delivery.RetryState;
import dev.muster.sharding.UnansweredMessages;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the unanswered messages and the retry state of one shard's entities across passivations and restarts, for as
 * long as the shard stays on this node. Only entities with pending work have an entry, and it is replaced when their
 * scheduled wake-up activates them. Thread safe.
 */
public final class DeliveryProgress {
    private final Map<String, UnansweredMessages> unanswered = new ConcurrentHashMap<>();
    private final Map<String, RetryState> retries = new ConcurrentHashMap<>();
    private final FailedAttempts failedAttempts = new FailedAttempts();
    private final CallAttempts callAttempts = new CallAttempts();
    private final LongAdder unansweredOnNode;

    public DeliveryProgress(LongAdder unansweredOnNode) {
        this.unansweredOnNode = unansweredOnNode;
    }

    /** Records an entity's unanswered messages; null if it has none. */
    void setUnanswered(String entityId, @Nullable UnansweredMessages messages) {
        UnansweredMessages before = messages == null ? unanswered.remove(entityId) : unanswered.put(entityId, messages);
        int change = (messages == null ? 0 : messages.count()) - (before == null ? 0 : before.count());
        if (change != 0) {
            unansweredOnNode.add(change);
        }
    }

    public Collection<UnansweredMessages> unanswered() {
        return unanswered.values();
    }

    public FailedAttempts failedAttempts() {
        return failedAttempts;
    }

    CallAttempts callAttempts() {
        return callAttempts;
    }

    void saveRetryState(String entityId, @Nullable RetryState state) {
        if (state != null) {
            retries.put(entityId, state);
        }
    }

    @Nullable
    RetryState takeRetryState(String entityId) {
        return retries.remove(entityId);
    }

    /** Removes an entity that was erased, or that recovered without delivery state. */
    void remove(String entityId) {
        setUnanswered(entityId, null);
        retries.remove(entityId);
        failedAttempts.remove(entityId);
        callAttempts.removeSettled(entityId, null);
    }

    /** Removes all entities, because the shard has left this node. */
    public void clear() {
        List.copyOf(unanswered.keySet()).forEach(this::remove);
    }
}
