package dev.muster.sharding.delivery;

import dev.muster.sharding.delivery.DeliveryEntry.Reminder;
import java.util.List;
import java.util.Map;

/**
 * The part of a ledger that is not stored: delivery progress and back-off. It is handed from one instance of an entity
 * to the next on the same node, so that a restart or a passivation neither repeats finished deliveries nor resets a
 * back-off. Losing it costs only a retry.
 *
 * @param repliedNumbers the numbers of messages whose replies have arrived
 * @param postponedReminders the time of each postponed reminder's next attempt, in epoch milliseconds
 */
public record RetryState(
        List<Long> repliedNumbers, List<FailedMessage> failedMessages, Map<Reminder, Long> postponedReminders) {
    /** The back-off of the first message to one receiver. */
    public record FailedMessage(long number, int failures, long retryAtNanos) {}

    public boolean isEmpty() {
        return repliedNumbers.isEmpty() && failedMessages.isEmpty() && postponedReminders.isEmpty();
    }
}
