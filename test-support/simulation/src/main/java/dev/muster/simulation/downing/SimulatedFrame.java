package dev.muster.simulation.downing;

import java.nio.ByteBuffer;

/** A message between simulated nodes. Nodes are identified by their index in {@link NodeTable}. */
sealed interface SimulatedFrame {
    /** A message of the lease and downing protocol, encoded with the production codec. */
    record DowningPacket(ByteBuffer bytes) implements SimulatedFrame {}

    /** A message of the formation protocol, encoded with the production codec. */
    record FormationPacket(ByteBuffer bytes) implements SimulatedFrame {}

    /**
     * A periodic broadcast of the sender's progress in forming or joining a cluster. In production, SWIM gossip carries
     * this state instead.
     */
    record Advertisement(int from, ByteBuffer advertisedState) implements SimulatedFrame {}

    /** A SWIM packet, encoded with the production codec. */
    record SwimPacket(ByteBuffer bytes) implements SimulatedFrame {}

    /** A Pekko heartbeat or its reply. */
    record Heartbeat(int from, int to, boolean isReply) implements SimulatedFrame {}

    /**
     * Carries a Pekko message. It models a connection between two nodes, so the recipient uses the sequence number to
     * drop duplicates and messages that arrive out of order.
     */
    record PekkoEnvelope(int from, int to, long sequence, PekkoMessage message) implements SimulatedFrame {}

    /** A message of Pekko Cluster or Cluster Sharding. */
    sealed interface PekkoMessage {
        /** The sender's full membership state. */
        record GossipUpdate(GossipModel gossip) implements PekkoMessage {}

        /**
         * Reports that the sender is alive and lists the nodes it has recently heard from. It is sent to any node,
         * because failure detection is not limited to members of the same cluster.
         */
        record Alive(long heardNodes) implements PekkoMessage {}

        /** Requests that the sender be admitted as a member. */
        record Join() implements PekkoMessage {}

        /** Confirms that the recipient has been admitted as a member. */
        record Welcome(GossipModel gossip) implements PekkoMessage {}

        /**
         * Reports that the recipient was removed from the cluster. The sender ignores all further messages from the
         * recipient, so the recipient must restart.
         */
        record Quarantined() implements PekkoMessage {}

        /** Reports that the sender has handed off all of its shards and is terminating. */
        record ExitingConfirmed() implements PekkoMessage {}

        /** Instructs the recipient to host a shard. */
        record HostShard(int shard, long epoch) implements PekkoMessage {}

        /** Instructs the recipient to stop a shard. */
        record HandOffShard(int shard, long epoch) implements PekkoMessage {}

        /** Confirms that the sender has stopped a shard. */
        record ShardStopped(int shard, long epoch) implements PekkoMessage {}
    }
}
