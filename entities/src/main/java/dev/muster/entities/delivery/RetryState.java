package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import java.util.List;
import java.util.Map;

/**
 * The part of an entity's delivery state that is not stored: delivery progress and backoffs. It is handed from one
 * instance of an entity to the next on the same node, so that a restart or a passivation neither repeats finished
 * deliveries nor resets a backoff. Losing it costs only a retry.
 *
 * @param repliedNumbers the numbers of the messages whose replies have arrived
 * @param postponedReminders the time of each postponed reminder's next attempt, in epoch milliseconds
 */
public record RetryState(
        List<Long> repliedNumbers, List<FailedMessage> failedMessages, Map<Reminder, Long> postponedReminders) {
    /** The backoff state of the first message in one receiver's queue. */
    public record FailedMessage(long number, int failures, long retryAtNanos) {}

    public boolean isEmpty() {
        return repliedNumbers.isEmpty() && failedMessages.isEmpty() && postponedReminders.isEmpty();
    }
}
