package dev.muster.simulation.downing;

import java.nio.ByteBuffer;

/** What runs send each other. Runs go by their numbers in {@link Cast}. */
sealed interface Frame {
    /** What downing says, as its codec writes it. */
    record Spoken(ByteBuffer bytes) implements Frame {}

    /** What formation says, as its codec writes it. */
    record Founded(ByteBuffer bytes) implements Frame {}

    /** A sign of life with the standing of a run, as it spreads in the group of the failure detector. */
    record Shown(int from, ByteBuffer standing) implements Frame {}

    /** A packet of SWIM, as its codec writes it. */
    record Probed(ByteBuffer bytes) implements Frame {}

    /** A heartbeat of Pekko's, or the answer to one. */
    record Beat(int from, int to, boolean isAnswer) implements Frame {}

    /** What Pekko says: over one connection between two runs, so in order and once. */
    record Told(int from, int to, long number, Notice notice) implements Frame {}

    /** What Pekko says. */
    sealed interface Notice {
        /** All that the sender knows of the members. */
        record News(Gossip gossip) implements Notice {}

        /** The sender is alive and hears these: failure detectors ask everybody, members of the same cluster or not. */
        record Alive(long heard) implements Notice {}

        /** The sender wants to become a member. */
        record Join() implements Notice {}

        /** The addressee is one. */
        record Welcome(Gossip gossip) implements Notice {}

        /** The addressee was removed: nothing that it says is heard any more, so it has to start anew. */
        record Quarantined() implements Notice {}

        /** The sender has handed over all that it had, and ends. */
        record Left() implements Notice {}

        /** The addressee is to host a shard. */
        record Host(int shard, long epoch) implements Notice {}

        /** The addressee is to stop a shard. */
        record HandOff(int shard, long epoch) implements Notice {}

        /** The sender has stopped a shard. */
        record Stopped(int shard, long epoch) implements Notice {}
    }
}
