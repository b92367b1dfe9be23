package dev.muster.sharding.foundation.request;

import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Marks a tell that {@code onActivate} sends to its own entity. It waits like any other, but an equal tell from the next
 * start replaces it, or such tells would multiply with the restarts.
 *
 * @param withdrawal takes effect if the result of an earlier instance makes the sender fail. Each such result causes a
 *     restart without a backoff, which would multiply the tells too. It must not refer to the sender, whose state a
 *     queued tell would then keep in memory
 */
public record ActivationTell(Withdrawal withdrawal, Object request) implements OneWayReplyTo {
    /** Is shared by the tells of one instance. Not thread safe; it is confined to the entity's mailbox. */
    public static final class Withdrawal {
        private boolean isWithdrawn;

        /** The requests that {@code onActivate} has sent, until the first of them has arrived. */
        private @Nullable Set<Object> requests;

        public ActivationTell newTell(Object request) {
            requests = requests == null ? new HashSet<>() : requests;
            requests.add(request);
            return new ActivationTell(this, request);
        }

        /** Returns whether a tell is from an earlier instance, and equals one of this. Must be called in their order. */
        public boolean replaces(RequestDelivery delivery) {
            if (!(delivery.replyTo() instanceof ActivationTell tell)) {
                return false;
            }
            requests = equals(tell.withdrawal) ? null : requests;
            return requests != null && requests.contains(tell.request);
        }

        public void withdraw() {
            isWithdrawn = true;
        }
    }

    public static boolean isWithdrawn(RequestDelivery delivery) {
        return delivery.replyTo() instanceof ActivationTell tell && tell.withdrawal.isWithdrawn;
    }
}
