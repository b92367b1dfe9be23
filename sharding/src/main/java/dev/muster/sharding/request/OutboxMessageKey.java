package dev.muster.sharding.request;

/**
 * Which message an entity has stored and sends until it is answered.
 *
 * @param number above those of all messages that it has stored before
 * @param token if the receiver has doubted whether the message is still to be handled, what it has said then; otherwise 0
 */
public record OutboxMessageKey(Origin origin, long number, long token) implements DeliveryKey {
    /**
     * Who sends.
     *
     * @param generation tells an entity from one that had its id before and was erased
     */
    public record Origin(EntityName sender, long generation) {}
}
