package dev.muster.simulation.downing;

import java.nio.ByteBuffer;

/** What runs send each other. Runs go by their numbers in {@link NodeTable}. */
sealed interface SimulatedFrame {
    /** What downing says, as its codec writes it. */
    record DowningPacket(ByteBuffer bytes) implements SimulatedFrame {}

    /** What formation says, as its codec writes it. */
    record FormationPacket(ByteBuffer bytes) implements SimulatedFrame {}

    /** A sign of life with the standing of a run, as it spreads in the group of the failure detector. */
    record Advertisement(int from, ByteBuffer advertisedState) implements SimulatedFrame {}

    /** A packet of SWIM, as its codec writes it. */
    record SwimPacket(ByteBuffer bytes) implements SimulatedFrame {}

    /** A heartbeat of Pekko's, or the answer to one. */
    record Heartbeat(int from, int to, boolean isReply) implements SimulatedFrame {}

    /** What Pekko says: over one connection between two runs, so in order and once. */
    record PekkoEnvelope(int from, int to, long sequence, PekkoMessage message) implements SimulatedFrame {}

    /** What Pekko says. */
    sealed interface PekkoMessage {
        /** All that the sender knows of the members. */
        record GossipUpdate(GossipModel gossip) implements PekkoMessage {}

        /** The sender is alive and hears these: failure detectors ask everybody, members of the same cluster or not. */
        record Alive(long heardNodes) implements PekkoMessage {}

        /** The sender wants to become a member. */
        record Join() implements PekkoMessage {}

        /** The addressee is one. */
        record Welcome(GossipModel gossip) implements PekkoMessage {}

        /** The addressee was removed: nothing that it says is heard any more, so it has to start anew. */
        record Quarantined() implements PekkoMessage {}

        /** The sender has handed over all that it had, and ends. */
        record ExitingConfirmed() implements PekkoMessage {}

        /** The addressee is to host a shard. */
        record HostShard(int shard, long epoch) implements PekkoMessage {}

        /** The addressee is to stop a shard. */
        record HandOffShard(int shard, long epoch) implements PekkoMessage {}

        /** The sender has stopped a shard. */
        record ShardStopped(int shard, long epoch) implements PekkoMessage {}
    }
}
