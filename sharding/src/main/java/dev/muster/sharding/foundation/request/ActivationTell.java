package dev.muster.sharding.foundation.request;

/**
 * Marks a tell that {@code onActivate} sends to its own entity. The next instance sends it again, so it does not wait
 * for a restart backoff, during which such tells would multiply.
 *
 * @param withdrawal takes effect if the result of an earlier instance makes the sender fail. Each such result causes a
 *     restart without a backoff, which would multiply the tells too. It must not refer to the sender, whose state a
 *     queued tell would then keep in memory
 */
public record ActivationTell(Withdrawal withdrawal) implements OneWayReplyTo {
    /** Is shared by the tells of one instance. Not thread safe; it is confined to the entity's mailbox. */
    public static final class Withdrawal {
        private boolean isWithdrawn;

        public void withdraw() {
            isWithdrawn = true;
        }
    }

    public static boolean isWithdrawn(RequestDelivery delivery) {
        return delivery.replyTo() instanceof ActivationTell tell && tell.withdrawal.isWithdrawn;
    }
}
