package dev.muster.sharding.core.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.core.behavior.DeliveryTracker;
import dev.muster.sharding.core.behavior.WriteBlockedException;
import dev.muster.sharding.core.delivery.DeliveryEntry.Reminder;
import dev.muster.sharding.core.delivery.Reminders;
import dev.muster.sharding.core.delivery.WakeupSchedule;
import dev.muster.sharding.foundation.request.EntityName;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Tracks when the reminders of one entity instance are due, postponed or blocked, and keeps the entity's entry in the
 * shard's wake-up schedule up to date. {@link ReminderRunner} fires them. Not thread safe.
 */
final class ReminderSchedule {
    private static final Logger LOG = OneLineLogger.of(ReminderSchedule.class);

    /** A blocked reminder is tried again this often, in case the end of its wait goes unnoticed. */
    private static final Duration BLOCKED_RETRY_DELAY = Duration.ofSeconds(5);

    private final EntityMailbox mailbox;
    private final DeliveryTracker tracker;
    /** The time that this instance has registered in the wake-up schedule. */
    private long registeredMillis = WakeupSchedule.NEVER;
    /** The reminders whose writes are blocked by pending outbox messages. Null until there is one. */
    private @Nullable Map<Reminder, WriteBlockedException> blocked;

    private boolean hasLoggedBlocked;

    ReminderSchedule(EntityMailbox mailbox, DeliveryTracker tracker) {
        this.mailbox = mailbox;
        this.tracker = tracker;
    }

    /** Starts a write, after registering a wake-up if the work that it adds needs an earlier one. */
    void startWrite(long wakeupMillis, Runnable write) {
        if (wakeupMillis < registeredMillis) {
            Runnable waitingWrite = () -> {
                registeredMillis = wakeupMillis;
                write.run();
            };
            mailbox.shard()
                    .registerWakeup(
                            mailbox.entityId(),
                            wakeupMillis,
                            failure -> mailbox.tell(new WakeupRegistered(tracker, waitingWrite, failure)));
        } else {
            write.run();
        }
    }

    /** Registers the wake-up for recovered work again, in case the wake-up schedule has lost it. */
    void restoreWakeup() {
        long wakeupMillis = nextWakeupMillis();
        if (wakeupMillis != WakeupSchedule.NEVER) {
            mailbox.shard().registerWakeup(mailbox.entityId(), wakeupMillis, failure -> {});
        }
    }

    /** Replaces the entity's entry in the wake-up schedule with the time of its next work. */
    void updateWakeup() {
        registeredMillis = nextWakeupMillis();
        mailbox.shard().rescheduleWakeup(mailbox.entityId(), registeredMillis);
    }

    /** Avoids a wake-up for work that has been done since it was registered. Requires a node lease. */
    void beforePassivation() {
        if (registeredMillis != WakeupSchedule.NEVER) {
            updateWakeup();
        }
    }

    boolean isAnyDue() {
        return firstDue() != null;
    }

    @Nullable
    Reminder firstDue() {
        Reminders reminders = tracker.reminders();
        return reminders == null ? null : reminders.firstDue(mailbox.platform().currentTimeMillis());
    }

    void postpone(Reminder reminder, Duration delay, Throwable cause) {
        Reminders reminders = tracker.reminders();
        if (reminders != null) {
            reminders.postponeUntil(reminder, mailbox.platform().currentTimeMillis() + delay.toMillis());
            mailbox.shard()
                    .deliveryProgress()
                    .failedAttempts()
                    .recordReminder(new EntityName(mailbox.entityType(), mailbox.entityId()), reminder, cause);
        }
    }

    /** Postpones a reminder until its wait is over, or until the next periodic attempt. */
    void block(Reminder reminder, WriteBlockedException cause) {
        if (blocked == null) {
            blocked = new LinkedHashMap<>();
        }
        if (blocked.put(reminder, cause) != null && !hasLoggedBlocked) {
            hasLoggedBlocked = true;
            LOG.warn(
                    "{} is delaying its reminder [{}] because {}",
                    mailbox.label(),
                    reminder.name(),
                    cause.getMessage());
        }
        postpone(reminder, BLOCKED_RETRY_DELAY, cause);
    }

    /** Resumes the reminders whose wait is over. Returns whether any is still blocked. */
    boolean resumeBlocked() {
        Reminders reminders = tracker.reminders();
        if (blocked == null || reminders == null) {
            return false;
        }
        blocked.entrySet().removeIf(waiting -> {
            if (!reminders.contains(waiting.getKey())) {
                return true;
            }
            if (!waiting.getValue().canRetry()) {
                return false;
            }
            reminders.postponeUntil(waiting.getKey(), 0);
            mailbox.requestWakeup();
            return true;
        });
        return !blocked.isEmpty();
    }

    private long nextWakeupMillis() {
        return tracker.nextWakeupMillis(
                mailbox.platform().currentTimeMillis(), mailbox.platform().nanoTime());
    }
}
