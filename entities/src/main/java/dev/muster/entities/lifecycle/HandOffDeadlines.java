package dev.muster.entities.lifecycle;

import java.time.Duration;
import java.util.List;

/**
 * The time limits of a hand-off and of a leave. Those from {@code queues} to {@code siblings} count from the moment at
 * which a shard begins to passivate its entities.
 *
 * @param repeat the longest pause before a step that sends no message of its own is tried again
 * @param prepare how long an owner tries to quiesce a shard before it keeps the shard
 * @param senders how long a shard that must stop waits for a silent sender, which normally returns or is removed sooner
 * @param queues how long entities work off their queues before they hand the rest back
 * @param promptStop by when an entity that is not stuck has stopped
 * @param backgroundWork how long work that cannot move, such as a pipe, may delay the shard
 * @param awaitedWork how long the work of an entity that another shard awaits may delay the shard
 * @param siblings how long entities that wait for each other are still served
 * @param movedSender how long the requests of an entity that has moved wait for its earlier ones
 * @param step how long a step of a leave may go without progress before the next one starts beside it
 * @param stall how long a leave waits for a silent member, for the coordinator or for its lease
 * @param reserve the end of a leave's budget, in which no shard starts again
 */
public record HandOffDeadlines(
        Duration repeat,
        Duration prepare,
        Duration senders,
        Duration queues,
        Duration promptStop,
        Duration backgroundWork,
        Duration awaitedWork,
        Duration siblings,
        Duration movedSender,
        Duration step,
        Duration stall,
        Duration reserve) {
    public static final HandOffDeadlines DEFAULT = new HandOffDeadlines(
            /* repeat= */ Duration.ofMillis(500),
            /* prepare= */ Duration.ofSeconds(5),
            /* senders= */ Duration.ofSeconds(20),
            /* queues= */ Duration.ofSeconds(1),
            /* promptStop= */ Duration.ofMillis(1200),
            /* backgroundWork= */ Duration.ofSeconds(2),
            /* awaitedWork= */ Duration.ofSeconds(3),
            /* siblings= */ Duration.ofSeconds(5),
            /* movedSender= */ Duration.ofSeconds(10),
            /* step= */ Duration.ofSeconds(2),
            /* stall= */ Duration.ofSeconds(10),
            /* reserve= */ Duration.ofSeconds(5));

    public HandOffDeadlines {
        requireAscending(repeat, prepare, movedSender, senders);
        requireAscending(queues, promptStop, backgroundWork, awaitedWork, siblings, stall);
        requireAscending(step, reserve, stall);
    }

    private static void requireAscending(Duration... limits) {
        Duration previous = Duration.ZERO;
        for (Duration limit : limits) {
            if (limit.compareTo(previous) < 0) {
                throw new IllegalArgumentException("these deadlines must be ascending, were " + List.of(limits));
            }
            previous = limit;
        }
    }
}
