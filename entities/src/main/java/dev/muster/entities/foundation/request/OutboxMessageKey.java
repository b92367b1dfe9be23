package dev.muster.entities.foundation.request;

/**
 * Identifies a message in an entity's outbox, which the entity resends until it is acknowledged.
 *
 * @param number the sequence number, which is higher than that of every message the sender stored earlier
 * @param token the token that the receiver issued to have the sender confirm that the message is still pending, or 0 if
 *     it issued none
 */
public record OutboxMessageKey(Origin origin, long number, long token) implements DeliveryKey {
    /** Set in the token once the sender has accepted a {@linkplain InboxNotice.Refused refusal}. */
    public static final long REFUSAL_BIT = 1;

    public boolean acceptsRefusal() {
        return (token & REFUSAL_BIT) != 0;
    }

    /**
     * The sending entity.
     *
     * @param generation distinguishes the entity from an erased one that had the same id
     */
    public record Origin(EntityName sender, long generation) {}
}
