package dev.muster.sharding;

import java.time.Duration;

/**
 * The settings of one entity type. Instances are immutable: start from {@link #defaults()}, and each {@code with}
 * method returns a modified copy.
 *
 * <pre>{@code
 * Node.named("shop")
 *         .entity(Cart.class, Cart::new, EntitySettings.defaults().withPassivateAfter(Duration.ofMinutes(10)))
 *         .start();
 * }</pre>
 *
 * <p>These settings are made in code and have no configuration keys. A value that is out of range causes an
 * {@link IllegalArgumentException}.
 *
 * @param passivation when entities are removed from memory
 * @param snapshots when event-sourced entities store a snapshot, and how many events they retain
 * @param askTimeout how long an ask without its own timeout waits for the reply. From 1 ms to 1 hour; the default is 5
 *     s. See {@link #withAskTimeout} for its effect during a failover
 * @param remember whether entities are reactivated without a request after their shard has moved. It must be the same
 *     on all nodes; the default is {@link Remember#NOTHING}
 * @param stopDeadline how long an entity may take to stop when its shard moves before it is reported in the log, and
 *     how long a move or a stop waits for a pipe before it fails that pipe. From 100 ms to 1 hour; the default is 10 s
 * @param restartBackoff how long an entity stays down after repeated failures
 * @param heldMessages how many messages a node buffers for shards of this type whose owner is unknown. From 1 to
 *     10,000,000; the default is 100,000
 * @param groupCommit whether queued requests commit their writes together; off by default. See {@link #withGroupCommit}
 * @param uncheckedState whether handlers work on the state without a copy; off by default. See {@link #withUncheckedState}
 */
public record EntitySettings(
        PassivationSettings passivation,
        SnapshotSettings snapshots,
        Duration askTimeout,
        Remember remember,
        Duration stopDeadline,
        RestartBackoff restartBackoff,
        int heldMessages,
        boolean groupCommit,
        boolean uncheckedState) {
    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public EntitySettings {
        requireBetween("askTimeout", askTimeout, Duration.ofMillis(1), Duration.ofHours(1));
        requireBetween("stopDeadline", stopDeadline, Duration.ofMillis(100), Duration.ofHours(1));
        requireBetween("heldMessages", heldMessages, 1, 10_000_000);
    }

    /**
     * Returns the default settings: a 5 s ask timeout, passivation after 2 minutes, and a snapshot every 100 events.
     */
    public static EntitySettings defaults() {
        return new EntitySettings(
                PassivationSettings.defaults(),
                SnapshotSettings.defaults(),
                Duration.ofSeconds(5),
                Remember.NOTHING,
                Duration.ofSeconds(10),
                RestartBackoff.defaults(),
                100_000,
                false,
                false);
    }

    /** Returns a copy with all passivation settings replaced. The default is {@link PassivationSettings#defaults()}. */
    public EntitySettings withPassivation(PassivationSettings value) {
        return new EntitySettings(
                value,
                snapshots,
                askTimeout,
                remember,
                stopDeadline,
                restartBackoff,
                heldMessages,
                groupCommit,
                uncheckedState);
    }

    /**
     * Returns a copy that passivates an entity after it has been idle for the given time. An entity with a running
     * timer or a pending pipe is not idle. A longer time saves recoveries, and a shorter one saves memory.
     *
     * @param idleTime from 10 ms to 1 day; the default is 2 minutes
     */
    public EntitySettings withPassivateAfter(Duration idleTime) {
        return withPassivation(new PassivationSettings(idleTime, passivation.capacity(), passivation.order()));
    }

    /**
     * Returns a copy that limits how many entities of the type each node keeps in memory. A node bounds their
     * size in any case, so this is rarely needed. Beyond the limit, entities are evicted before they are idle, even those
     * that store nothing. An entity that is being watched or followed is not
     * evicted, so such entities can exceed the limit.
     *
     * @param maxEntities from 1 to 10,000,000, which is the default
     */
    public EntitySettings withCapacity(int maxEntities) {
        return withPassivation(new PassivationSettings(passivation.after(), maxEntities, passivation.order()));
    }

    /**
     * Returns a copy that changes which entities are evicted first when a node exceeds the {@linkplain #withCapacity
     * capacity}. The default is {@link EvictionOrder#LEAST_RECENTLY_USED}.
     */
    public EntitySettings withEvictionOrder(EvictionOrder order) {
        return withPassivation(new PassivationSettings(passivation.after(), passivation.capacity(), order));
    }

    /** Returns a copy with all snapshot settings replaced. The default is {@link SnapshotSettings#defaults()}. */
    public EntitySettings withSnapshots(SnapshotSettings value) {
        return new EntitySettings(
                passivation,
                value,
                askTimeout,
                remember,
                stopDeadline,
                restartBackoff,
                heldMessages,
                groupCommit,
                uncheckedState);
    }

    /**
     * Returns a copy that makes an event-sourced entity store a snapshot after the given number of events. This limits
     * how many events a recovery has to replay.
     *
     * @param events from 1 to 1,000,000; the default is 100
     */
    public EntitySettings withSnapshotEvery(int events) {
        return withSnapshots(new SnapshotSettings(events, snapshots.keptEvents()));
    }

    /**
     * Returns a copy that deletes old events once a snapshot covers them. By default, all events are retained. A
     * consumer that has not read the deleted events yet sees a gap.
     *
     * @param events how many of the events covered by a snapshot are retained at least; about a tenth more may remain.
     *     Must not be negative
     */
    public EntitySettings withKeptEvents(long events) {
        return withSnapshots(new SnapshotSettings(snapshots.every(), events));
    }

    /**
     * Returns a copy with another default timeout for asks.
     *
     * <p>During a failover, a longer timeout helps only a request that is buffered because its shard has no known
     * owner. A request that was already sent to the failed owner fails with {@link AskTimeout} as soon as that node is
     * removed, however long the timeout is. To get through a failover without an error, use
     * {@link EntityRef#once(String)}.
     *
     * @param timeout from 1 ms to 1 hour; the default is 5 s
     */
    public EntitySettings withAskTimeout(Duration timeout) {
        return new EntitySettings(
                passivation,
                snapshots,
                timeout,
                remember,
                stopDeadline,
                restartBackoff,
                heldMessages,
                groupCommit,
                uncheckedState);
    }

    /**
     * Returns a copy that sets whether entities are reactivated without a request after their shard has moved or their
     * node has failed.
     *
     * @param mode must be the same on all nodes; the default is {@link Remember#NOTHING}
     */
    public EntitySettings withRemember(Remember mode) {
        return new EntitySettings(
                passivation,
                snapshots,
                askTimeout,
                mode,
                stopDeadline,
                restartBackoff,
                heldMessages,
                groupCommit,
                uncheckedState);
    }

    /**
     * Returns a copy that sets how long an entity may take to stop when its shard moves. An entity that takes longer is
     * reported in the log. Choose a value above your slowest write.
     *
     * @param deadline from 100 ms to 1 hour; the default is 10 s
     */
    public EntitySettings withStopDeadline(Duration deadline) {
        return new EntitySettings(
                passivation,
                snapshots,
                askTimeout,
                remember,
                deadline,
                restartBackoff,
                heldMessages,
                groupCommit,
                uncheckedState);
    }

    /**
     * Returns a copy that sets how long an entity stays down after repeated failures. See {@link RestartBackoff}.
     *
     * @param minBackoff the backoff after the second consecutive failure, from 1 ms to {@code maxBackoff}; the default
     *     is 100 ms
     * @param maxBackoff the limit up to which the backoff doubles, at most 1 hour; the default is 10 s
     */
    public EntitySettings withRestartBackoff(Duration minBackoff, Duration maxBackoff) {
        RestartBackoff value = new RestartBackoff(minBackoff, maxBackoff);
        return new EntitySettings(
                passivation,
                snapshots,
                askTimeout,
                remember,
                stopDeadline,
                value,
                heldMessages,
                groupCommit,
                uncheckedState);
    }

    /**
     * Returns a copy that limits how many messages a node buffers for shards of this type whose owner is unknown, as
     * during a shard move or a failover. Further messages are rejected with {@link Overloaded}. Choose the limit by the
     * memory that the buffered messages may take.
     *
     * @param maxMessages from 1 to 10,000,000; the default is 100,000
     */
    public EntitySettings withHeldMessages(int maxMessages) {
        return new EntitySettings(
                passivation,
                snapshots,
                askTimeout,
                remember,
                stopDeadline,
                restartBackoff,
                maxMessages,
                groupCommit,
                uncheckedState);
    }

    /**
     * Returns a copy with group commit, for event-sourced and durable entities that get many requests at once. The
     * requests that have queued during one write are handled in order, each against the state that the one before it has
     * left, and their writes commit together. It has no effect on other entities or on workflows.
     *
     * <p>Replies, rejections, messages, timers, pipes, {@code thenRun} actions and live updates still wait for the
     * commit. Handlers and reply functions, however, see state that may never commit, so they must not pass it on by
     * other means. For the same reason, the entity cannot wait for the reply of another entity; use {@code pipe}.
     */
    public EntitySettings withGroupCommit() {
        return new EntitySettings(
                passivation,
                snapshots,
                askTimeout,
                remember,
                stopDeadline,
                restartBackoff,
                heldMessages,
                true,
                uncheckedState);
    }

    /**
     * Returns a copy for a type with a large mutable state. By default, Muster copies the mutable parts of the state for
     * each handler, to undo the changes of a rejected request and to fail a request that does not store its changes. This
     * turns off both, so the cost of a request no longer grows with the state.
     *
     * <p>Memory then holds whatever a handler has left. Later requests see a change that was not stored, until a
     * passivation, a move or a failure discards it, or a later write or snapshot stores it. So change the state only in
     * {@code apply}, or just before {@code save}.
     */
    public EntitySettings withUncheckedState() {
        return new EntitySettings(
                passivation,
                snapshots,
                askTimeout,
                remember,
                stopDeadline,
                restartBackoff,
                heldMessages,
                groupCommit,
                true);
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
