package dev.muster.sharding.workflow;

import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.delivery.DeliveryEntry.Reminder;
import dev.muster.sharding.delivery.Reminders;
import dev.muster.sharding.request.IdempotencyKey;
import dev.muster.sharding.saga.SagaPhase;
import dev.muster.sharding.saga.SagaProgress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores the signals that a workflow has acknowledged but not yet passed to {@code keep}, either because they arrived
 * before their step or because {@code keep} failed.
 *
 * <p>Each signal is stored as a reminder whose request is the signal, so that release checks and inspection treat it
 * like any other stored request. The workflow reads the signal when it reaches the step. The reminder also fires
 * periodically and is then set again. That matters only on a node with an older version of Muster, which does not read
 * these reminders directly and receives the signal this way.
 */
record WorkflowSignals(TypeProtocol protocol, Supplier<@Nullable Reminders> reminders) {
    private static final String REMINDER_NAME_PREFIX = "workflow: signal ";
    private static final long MIN_REDELIVERY_MILLIS = 10_000;
    private static final long MAX_REDELIVERY_MILLIS = 3_600_000;

    boolean hasSignal(String stepName) {
        Reminders stored = reminders.get();
        return stored != null && stored.size() > 0 && stored.contains(reminderName(stepName));
    }

    /**
     * Decodes the stored signal of a step.
     *
     * @throws RuntimeException if this release cannot read it
     */
    Object readSignal(String stepName) {
        return protocol.decodeRequest(findReminder(stepName).request());
    }

    /**
     * Returns whether an incoming signal is the stored one being delivered by its reminder, rather than a second signal
     * from a sender.
     */
    boolean isRedelivery(String stepName, Object signal, long nowMillis) {
        try {
            return findReminder(stepName).dueMillis() <= nowMillis
                    && protocol.encodeRequest(readSignal(stepName)).equals(protocol.encodeRequest(signal));
        } catch (RuntimeException unreadable) {
            return false;
        }
    }

    void storeSignal(Persisted<?> write, String stepName, Request<?, ?> signal, long waitedMillis) {
        long delayMillis = Math.max(MIN_REDELIVERY_MILLIS, Math.min(waitedMillis, MAX_REDELIVERY_MILLIS));
        write.remind(reminderName(stepName), Duration.ofMillis(delayMillis), signal);
    }

    /** Deletes the stored signals of steps that have completed or will no longer be reached. */
    void deleteObsoleteSignals(Persisted<?> write, SagaProgress progress) {
        Reminders stored = reminders.get();
        if (stored == null) {
            return;
        }
        for (Reminder reminder : stored.all()) {
            String name = reminder.name();
            if (name.startsWith(REMINDER_NAME_PREFIX)
                    && (progress.phase() != SagaPhase.RUNNING
                            || progress.done().stream()
                                    .anyMatch(stepName -> reminderName(stepName).equals(name)))) {
                write.cancelReminder(name);
            }
        }
    }

    private Reminder findReminder(String stepName) {
        Reminders stored = reminders.get();
        if (stored != null) {
            for (Reminder reminder : stored.all()) {
                if (reminder.name().equals(reminderName(stepName))) {
                    return reminder;
                }
            }
        }
        throw new AssertionError("no signal is stored for the step [" + stepName + "]");
    }

    private static String reminderName(String stepName) {
        return REMINDER_NAME_PREFIX.length() + stepName.length() <= IdempotencyKey.MAX_LENGTH
                ? REMINDER_NAME_PREFIX + stepName
                : REMINDER_NAME_PREFIX + UUID.nameUUIDFromBytes(stepName.getBytes(StandardCharsets.UTF_8));
    }
}
