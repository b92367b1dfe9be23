package dev.muster.entities.behavior;

import dev.muster.entities.foundation.request.ActivationTell;
import dev.muster.entities.foundation.request.RequestDelivery;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which inputs of an instance follow from its start alone: the pipes, timers and tells to itself that {@code
 * onActivate} has started, the first element of a subscription, and whatever their handlers start in turn. A restart
 * repeats this work, so only a backoff paces its failures. Not thread safe; it is confined to the entity's mailbox.
 */
public final class StartWork {
    private boolean isRunning;

    /** The requests that start work has sent to its own entity, until they are handled. */
    private @Nullable Set<Object> tells;

    /** Returns whether the input that is being handled, or was handled last, is start work. */
    public boolean isRunning() {
        return isRunning;
    }

    public void setRunning(boolean isStartWork) {
        isRunning = isStartWork;
    }

    /** Is called when a handler sends a tell to its own entity. */
    public void onOwnTell(Object request) {
        if (isRunning) {
            tells = tells == null ? new HashSet<>() : tells;
            tells.add(request);
        }
    }

    /** Returns whether a request that is about to be handled is start work. */
    public boolean claim(RequestDelivery delivery) {
        return delivery.replyTo() instanceof ActivationTell
                || (tells != null && delivery.sender() != null && tells.remove(delivery.request()));
    }
}
