package dev.muster.benchmarks.load;

import org.apache.pekko.actor.typed.ActorRef;

/** What entities are sent on the Pekko side: the requests of {@link CounterEntity} and {@link MinimalEntity}. */
public sealed interface PekkoMessage {
    /** Sixteen bytes that are counted. */
    record Add(long sender, long sequence) implements PekkoMessage {}

    /** The same with the time at which it was sent. */
    record Note(long sender, long sequence, long sentNanos) implements PekkoMessage {}

    /** Sixteen bytes that are counted and answered with the total. */
    record Ask(long sender, long sequence) implements PekkoMessage {}

    /** Answered with the id of the process. */
    record Locate() implements PekkoMessage {}

    /** Answered with when it came into memory. */
    record Since() implements PekkoMessage {}

    /** Answered with how often it was touched. */
    record Touch() implements PekkoMessage {}

    /** How a typed actor is asked: with the address of who wants the answer. */
    record TypedRequest(PekkoMessage request, ActorRef<Long> replyTo) implements PekkoMessage {}

    /** How a classic region is told which entity is meant. */
    record ShardEnvelope(String id, PekkoMessage pekkoMessage) implements PekkoMessage {}
}
