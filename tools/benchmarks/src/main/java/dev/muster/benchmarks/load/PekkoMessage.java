package dev.muster.benchmarks.load;

import org.apache.pekko.actor.typed.ActorRef;

/** The messages of the Pekko entities. They mirror the requests of {@link CounterEntity} and {@link MinimalEntity}. */
public sealed interface PekkoMessage {
    /** A one-way message with a 16-byte payload, whose arrival is counted. */
    record Add(long sender, long sequence) implements PekkoMessage {}

    /** A one-way message with its send time, whose arrival is logged. */
    record Note(long sender, long sequence, long sentNanos) implements PekkoMessage {}

    /** A request with a 16-byte payload. It increments the total and returns it. */
    record Ask(long sender, long sequence) implements PekkoMessage {}

    /** Returns the id of the process that hosts the entity. */
    record Locate() implements PekkoMessage {}

    /** Returns the entity's activation time. */
    record Since() implements PekkoMessage {}

    /** Increments the total and returns it. It is used to activate an entity. */
    record Touch() implements PekkoMessage {}

    /** Wraps a request to a typed actor together with the reply address. */
    record TypedRequest(PekkoMessage request, ActorRef<Long> replyTo) implements PekkoMessage {}

    /** Wraps a message to a classic shard region together with the entity id. */
    record ShardEnvelope(String id, PekkoMessage pekkoMessage) implements PekkoMessage {}
}
