package dev.muster.entities.foundation.request;

import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Marks a tell that {@code onActivate} sends to its own entity. It waits like any other, but an equal tell from the next
 * start replaces it, or such tells would multiply with the restarts.
 *
 * @param batch must not refer to the sender, whose state a queued tell would then keep in memory
 */
public record ActivationTell(Batch batch, Object request) implements OneWayReplyTo {
    /** Is shared by the tells of one instance. Not thread safe; it is confined to the entity's mailbox. */
    public static final class Batch {
        /** The requests that {@code onActivate} has sent, until the first of them has arrived. */
        private @Nullable Set<Object> requests;

        public ActivationTell newTell(Object request) {
            requests = requests == null ? new HashSet<>() : requests;
            requests.add(request);
            return new ActivationTell(this, request);
        }

        /** Returns whether a tell is from an earlier instance, and equals one of this. */
        public boolean replaces(RequestDelivery delivery) {
            return requests != null
                    && delivery.replyTo() instanceof ActivationTell tell
                    && !equals(tell.batch)
                    && requests.contains(tell.request);
        }

        /** Is called when a tell of this batch arrives. Those of earlier instances have arrived before it. */
        public void onArrival() {
            requests = null;
        }
    }
}
