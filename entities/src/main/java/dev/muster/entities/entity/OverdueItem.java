package dev.muster.entities.entity;

import dev.muster.entities.foundation.request.EntityName;
import org.jspecify.annotations.Nullable;

/**
 * An outbox message or a reminder whose last attempt failed or was postponed. It does not contain the payload. An
 * item with neither a receiver nor a reminder name is the start of one of the {@link UnreadableEntities}.
 *
 * @param entity the entity that has stored it
 * @param receiver the receiver of a message; null for a reminder
 * @param reminderName the name of a reminder; null for a message
 * @param number the number of a message; otherwise the due time or the first failed start, in epoch milliseconds
 * @param request the stored name of the request
 * @param attempts the number of unsuccessful attempts since the entity's shard came to this node
 * @param queuedBehind the number of later messages to the same receiver, at the time of the last attempt
 * @param isAnswered whether the receiver has answered, so that only the sender's handling of that answer has failed
 */
public record OverdueItem(
        EntityName entity,
        @Nullable EntityName receiver,
        @Nullable String reminderName,
        long number,
        String request,
        int attempts,
        int queuedBehind,
        boolean isAnswered,
        String lastFailure) {
    public static final String START_KEY = "start";

    public boolean isStart() {
        return receiver == null && reminderName == null;
    }

    /**
     * Returns the text that identifies this item within its entity. A later message has a higher number and a later
     * occurrence of a reminder has another due time, so a repeated command cannot affect them.
     */
    public String key() {
        return isStart() ? START_KEY : keyOf(reminderName, number);
    }

    public static String keyOf(@Nullable String reminderName, long number) {
        return reminderName == null ? Long.toString(number) : reminderName + "@" + number;
    }

    /** Returns when the message was stored or the reminder became due, in epoch milliseconds. */
    public long sinceMillis() {
        return receiver != null ? number / 1000 : number;
    }

    /** Returns a description for log messages. */
    public String label() {
        if (isStart()) {
            return "the start of " + entity;
        }
        return reminderName == null
                ? "the message [" + key() + "] (" + request + ") from " + entity + " to " + receiver
                : "the reminder [" + key() + "] (" + request + ") of " + entity;
    }
}
