package dev.muster.sharding.workflow;

import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.delivery.Reminders;
import dev.muster.sharding.request.RequestKey;
import dev.muster.sharding.saga.Phase;
import dev.muster.sharding.saga.Progress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The signals that a workflow has acknowledged but not yet passed to {@code keep}, because they arrived before their
 * step or because {@code keep} failed.
 *
 * <p>Each is stored as a reminder whose request is the signal, so release checks and inspection treat it like any other
 * stored request. The workflow reads it when it reaches the step. The reminder also fires from time to time, and is then
 * simply set again. That only matters on a node with an older version of Muster, which does not look for these reminders
 * and receives the signal this way.
 */
record WorkflowSignals(TypeProtocol protocol, Supplier<@Nullable Reminders> reminders) {
    private static final String PREFIX = "workflow: signal ";
    private static final long MIN_REDELIVERY_MILLIS = 10_000;
    private static final long MAX_REDELIVERY_MILLIS = 3_600_000;

    boolean has(String step) {
        Reminders stored = reminders.get();
        return stored != null && stored.size() > 0 && stored.has(nameOf(step));
    }

    /**
     * Decodes the stored signal of a step.
     *
     * @throws RuntimeException if this release cannot read it
     */
    Object read(String step) {
        return protocol.request(find(step).request());
    }

    /** Returns whether a signal is the stored one, delivered by its reminder. */
    boolean isRedelivery(String step, Object signal, long nowMillis) {
        try {
            return find(step).dueMillis() <= nowMillis
                    && protocol.request(read(step)).equals(protocol.request(signal));
        } catch (RuntimeException unreadable) {
            return false;
        }
    }

    void store(Persisted<?> write, String step, Request<?, ?> signal, long waitedMillis) {
        long delayMillis = Math.max(MIN_REDELIVERY_MILLIS, Math.min(waitedMillis, MAX_REDELIVERY_MILLIS));
        write.remind(nameOf(step), Duration.ofMillis(delayMillis), signal);
    }

    /** Deletes the signals of steps that are done or will not be reached. */
    void deleteObsolete(Persisted<?> write, Progress next) {
        Reminders stored = reminders.get();
        if (stored == null) {
            return;
        }
        for (Reminder reminder : stored.all()) {
            String name = reminder.name();
            if (name.startsWith(PREFIX)
                    && (next.phase() != Phase.RUNNING
                            || next.done().stream()
                                    .anyMatch(step -> nameOf(step).equals(name)))) {
                write.cancelReminder(name);
            }
        }
    }

    private Reminder find(String step) {
        Reminders stored = reminders.get();
        if (stored != null) {
            for (Reminder reminder : stored.all()) {
                if (reminder.name().equals(nameOf(step))) {
                    return reminder;
                }
            }
        }
        throw new AssertionError("no signal is stored for the step [" + step + "]");
    }

    private static String nameOf(String step) {
        return PREFIX.length() + step.length() <= RequestKey.LONGEST
                ? PREFIX + step
                : PREFIX + UUID.nameUUIDFromBytes(step.getBytes(StandardCharsets.UTF_8));
    }
}
