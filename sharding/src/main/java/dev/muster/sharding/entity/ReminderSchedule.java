package dev.muster.sharding.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.behavior.MustWait;
import dev.muster.sharding.delivery.Agenda;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.delivery.Reminders;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Tracks when the reminders of one entity instance are due, postponed or blocked, and keeps the entity's entry in the
 * shard's agenda up to date. {@link ReminderRunner} fires them. Not thread safe.
 */
final class ReminderSchedule {
    private static final Logger LOG = OneLineLogger.of(MessageRelay.class);

    private final Activation activation;
    private final LedgerKeeper keeper;
    /** The wake-up time that this instance has registered in the agenda. */
    private long registeredMillis = Agenda.NEVER;
    /** The reminders that wait for stored messages. Null until there is one. */
    private @Nullable Map<Reminder, MustWait> blocked;

    private boolean hasLoggedBlocked;

    ReminderSchedule(Activation activation, LedgerKeeper keeper) {
        this.activation = activation;
        this.keeper = keeper;
    }

    /** Starts a write, after registering a wake-up if the write adds work that needs an earlier one. */
    void write(Runnable write) {
        long wakeMillis = keeper.wakeMillis(System.currentTimeMillis());
        if (wakeMillis < registeredMillis) {
            activation.enter(wakeMillis, () -> {
                registeredMillis = wakeMillis;
                write.run();
            });
        } else {
            write.run();
        }
    }

    /** Registers the wake-up for recovered work again, in case the agenda has lost it. */
    void restoreWakeup() {
        long wakeMillis = keeper.nextWakeMillis(System.currentTimeMillis());
        if (wakeMillis != Agenda.NEVER) {
            activation.ensureWakeup(wakeMillis);
        }
    }

    /** Replaces the entity's entry in the agenda by the time of its next work. */
    void updateWakeup() {
        registeredMillis = keeper.nextWakeMillis(System.currentTimeMillis());
        activation.next(registeredMillis);
    }

    /** Avoids a wake-up for work that has been done since it was registered. Requires a node lease. */
    void beforePassivation() {
        if (registeredMillis != Agenda.NEVER) {
            updateWakeup();
        }
    }

    boolean isAnyDue() {
        return firstDue() != null;
    }

    @Nullable
    Reminder firstDue() {
        Reminders reminders = keeper.reminders();
        return reminders == null ? null : reminders.firstDue(System.currentTimeMillis());
    }

    void postpone(Reminder reminder, Duration pause) {
        Reminders reminders = keeper.reminders();
        if (reminders != null) {
            reminders.retryAt(reminder, System.currentTimeMillis() + pause.toMillis());
        }
    }

    /** Postpones a reminder until its wait is over, or until the next periodic attempt. */
    void block(Reminder reminder, MustWait wait) {
        if (blocked == null) {
            blocked = new LinkedHashMap<>();
        }
        if (blocked.put(reminder, wait) != null && !hasLoggedBlocked) {
            hasLoggedBlocked = true;
            LOG.warn(
                    "{} is delaying its reminder [{}] because {}",
                    activation.label(),
                    reminder.name(),
                    wait.getMessage());
        }
        postpone(reminder, InputRetry.LONG_DELAY);
    }

    /** Resumes the reminders whose wait is over. Returns whether any is still blocked. */
    boolean resumeBlocked() {
        Reminders reminders = keeper.reminders();
        if (blocked == null || reminders == null) {
            return false;
        }
        blocked.entrySet().removeIf(waiting -> {
            if (!reminders.has(waiting.getKey())) {
                return true;
            }
            if (!waiting.getValue().isOver()) {
                return false;
            }
            reminders.retryAt(waiting.getKey(), 0);
            activation.wake();
            return true;
        });
        return !blocked.isEmpty();
    }
}
