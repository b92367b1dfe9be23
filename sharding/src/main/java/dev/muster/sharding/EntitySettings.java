package dev.muster.sharding;

import java.time.Duration;

/**
 * How entities of one type live.
 *
 * @param passivation when entities leave memory.
 * @param snapshots when event-sourced entities store their whole state, and which events stay.
 * @param askTimeout how long an ask without a timeout of its own waits. From 1 ms to an hour, and it should be longer than a
 *     failover. Default 5 s.
 * @param remember whether entities are started again when their shard has moved. Must be the same on all nodes. Default
 *     {@link Remember#NOTHING}.
 * @param stopDeadline how long an entity may take to stop when its shard moves; one that takes longer is named in the log.
 *     From 100 ms to an hour. Default 10 s; set it above the longest write.
 * @param restartBackoff how long an entity that fails again and again stays down.
 * @param heldMessages how many messages one node holds for shards of the type whose owner it does not know, while they move or
 *     their node is being replaced; beyond that messages are refused with {@link Overloaded}. From 1 to 10 000 000. Default
 *     100 000; choose it by the memory that so many messages take.
 */
public record EntitySettings(
        PassivationSettings passivation,
        SnapshotSettings snapshots,
        Duration askTimeout,
        Remember remember,
        Duration stopDeadline,
        RestartBackoff restartBackoff,
        int heldMessages) {
    public EntitySettings {
        requireBetween("askTimeout", askTimeout, Duration.ofMillis(1), Duration.ofHours(1));
        requireBetween("stopDeadline", stopDeadline, Duration.ofMillis(100), Duration.ofHours(1));
        requireBetween("heldMessages", heldMessages, 1, 10_000_000);
    }

    /** The defaults. */
    public static EntitySettings defaults() {
        return new EntitySettings(
                PassivationSettings.defaults(),
                SnapshotSettings.defaults(),
                Duration.ofSeconds(5),
                Remember.NOTHING,
                Duration.ofSeconds(10),
                RestartBackoff.defaults(),
                100_000);
    }

    /** These settings with another {@code passivation}. */
    public EntitySettings withPassivation(PassivationSettings value) {
        return new EntitySettings(value, snapshots, askTimeout, remember, stopDeadline, restartBackoff, heldMessages);
    }

    /** These settings with another {@link PassivationSettings#after() idle time}. */
    public EntitySettings withPassivateAfter(Duration idleTime) {
        return withPassivation(new PassivationSettings(idleTime, passivation.capacity(), passivation.order()));
    }

    /** These settings with another {@link PassivationSettings#capacity() capacity}. */
    public EntitySettings withCapacity(int maxEntities) {
        return withPassivation(new PassivationSettings(passivation.after(), maxEntities, passivation.order()));
    }

    /** These settings with another {@link PassivationSettings#order() order} in which entities leave. */
    public EntitySettings withEvictionOrder(EvictionOrder order) {
        return withPassivation(new PassivationSettings(passivation.after(), passivation.capacity(), order));
    }

    /** These settings with another {@code snapshots}. */
    public EntitySettings withSnapshots(SnapshotSettings value) {
        return new EntitySettings(passivation, value, askTimeout, remember, stopDeadline, restartBackoff, heldMessages);
    }

    /** These settings with another {@link SnapshotSettings#every() distance} of snapshots. */
    public EntitySettings withSnapshotEvery(int events) {
        return withSnapshots(new SnapshotSettings(events, snapshots.keptEvents()));
    }

    /** These settings with another {@link SnapshotSettings#keptEvents() number} of events that stay. */
    public EntitySettings withKeptEvents(long events) {
        return withSnapshots(new SnapshotSettings(snapshots.every(), events));
    }

    /** These settings with another {@code askTimeout}. */
    public EntitySettings withAskTimeout(Duration timeout) {
        return new EntitySettings(
                passivation, snapshots, timeout, remember, stopDeadline, restartBackoff, heldMessages);
    }

    /** These settings with another {@code remember}. */
    public EntitySettings withRemember(Remember mode) {
        return new EntitySettings(passivation, snapshots, askTimeout, mode, stopDeadline, restartBackoff, heldMessages);
    }

    /** These settings with another {@code stopDeadline}. */
    public EntitySettings withStopDeadline(Duration deadline) {
        return new EntitySettings(passivation, snapshots, askTimeout, remember, deadline, restartBackoff, heldMessages);
    }

    /** These settings with another {@code restartBackoff}. */
    public EntitySettings withRestartBackoff(Duration minBackoff, Duration maxBackoff) {
        RestartBackoff value = new RestartBackoff(minBackoff, maxBackoff);
        return new EntitySettings(passivation, snapshots, askTimeout, remember, stopDeadline, value, heldMessages);
    }

    /** These settings with another {@code heldMessages}. */
    public EntitySettings withHeldMessages(int maxMessages) {
        return new EntitySettings(
                passivation, snapshots, askTimeout, remember, stopDeadline, restartBackoff, maxMessages);
    }

    static void requireBetween(String name, Duration value, Duration min, Duration max) {
        if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
            throw new IllegalArgumentException(name + " must be from " + min + " to " + max + ", was " + value);
        }
    }

    static void requireBetween(String name, int value, int min, int max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(name + " must be from " + min + " to " + max + ", was " + value);
        }
    }
}
