package dev.muster.entities.entity;

import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.delivery.WakeupSchedule;
import dev.muster.entities.foundation.request.RequestDelivery;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one instance's entry in its shard's wake-up schedule early enough for the work in its delivery state. A write
 * that adds such work waits until the schedule covers it. Not thread safe.
 */
public final class WakeupEntry {
    private final EntityInstance instance;
    private final EntityMailbox mailbox;
    private final DeliveryTracker tracker;

    /** The time that this instance has registered. */
    private long registeredMillis = WakeupSchedule.NEVER;

    /**
     * The mailbox message for the result of storing a wake-up time.
     *
     * @param write starts the write that is waiting for it
     * @param failure null on success
     */
    record Registered(
            DeliveryTracker origin,
            Runnable write,
            @Nullable Throwable failure) {}

    WakeupEntry(EntityInstance instance) {
        this.instance = instance;
        this.mailbox = instance.mailbox();
        this.tracker = instance.getOrCreateTracker();
    }

    /**
     * Registers a wake-up while a process is being recovered for its start request, so that the first write finds it
     * stored and does not wait for another commit. The time is early enough for a call and for an outbox message. If
     * the first step needs a later wake-up or none, the process is woken once without having work. Requires a node
     * lease, because it takes the schedule's journal fence from the shard's new owner.
     */
    static void registerDuringRecovery(EntityMailbox mailbox, RequestDelivery delivery) {
        if (mailbox.entities().typeContext().protocol().startsProcess(delivery.request())) {
            long wakeupMillis = mailbox.platform().currentTimeMillis() + DeliveryTracker.OUTBOX_WAKEUP_MILLIS;
            mailbox.shard().registerWakeup(mailbox.entityId(), wakeupMillis, failure -> {});
        }
    }

    /** Starts a write, after registering a wake-up if the work that it adds needs an earlier one. */
    void startWrite(long wakeupMillis, Runnable write) {
        if (wakeupMillis >= registeredMillis) {
            write.run();
            return;
        }
        Runnable waitingWrite = () -> {
            registeredMillis = wakeupMillis;
            write.run();
        };
        mailbox.shard()
                .registerWakeup(
                        mailbox.entityId(),
                        wakeupMillis,
                        failure -> mailbox.tell(new Registered(tracker, waitingWrite, failure)));
    }

    /** Registers the wake-up for recovered work again, in case the schedule has lost it. */
    void restore() {
        long wakeupMillis = nextWakeupMillis();
        if (wakeupMillis != WakeupSchedule.NEVER) {
            mailbox.shard().registerWakeup(mailbox.entityId(), wakeupMillis, failure -> {});
        }
    }

    /** Replaces the entry with the time of the entity's next work. Requires a node lease. */
    public void update() {
        registeredMillis = nextWakeupMillis();
        mailbox.shard().rescheduleWakeup(mailbox.entityId(), registeredMillis);
    }

    /** Avoids a wake-up for work that has been done since it was registered. */
    void beforePassivation() {
        if (registeredMillis != WakeupSchedule.NEVER) {
            update();
        }
    }

    private long nextWakeupMillis() {
        return Math.min(
                Tombstone.nextWakeupMillis(instance),
                tracker.nextWakeupMillis(
                        mailbox.platform().currentTimeMillis(),
                        mailbox.platform().nanoTime()));
    }
}
