package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import java.util.List;
import java.util.Optional;

/** A message of the SWIM protocol. Each message travels in a {@link Packet}, together with piggybacked gossip. */
public sealed interface SwimMessage {
    /**
     * A direct probe, which the target answers with an {@link Ack}.
     *
     * @param sequence a random number, so that no other node can forge the ack
     * @param target the node to probe; if its uid is {@link NodeId#ANY_RUN}, any node at that address responds
     */
    record Ping(long sequence, NodeId target) implements SwimMessage {}

    /**
     * Asks a helper to ping the target on the sender's behalf. This is the ping-req of SWIM section 3.1.
     *
     * @param sequence the sequence number of the sender's own ping, which the helper repeats in its ack or nack
     * @param target the node to probe
     */
    record IndirectPing(long sequence, NodeId target) implements SwimMessage {}

    /**
     * The response to a ping, sent by the target itself or forwarded by a helper.
     *
     * @param sequence the sequence number of the ping
     * @param subject the node that responded to the ping
     * @param recipientStatus the recipient's status in the sender's member table, or empty if it is not in that table
     * @param digest the checksum of the sender's member table, for anti-entropy
     */
    record Ack(long sequence, NodeId subject, Optional<RecipientStatus> recipientStatus, long digest)
            implements SwimMessage {}

    /**
     * A helper's notice that the target of an indirect ping has not responded yet. It shows the requester that the
     * helper is reachable (Lifeguard section IV.A).
     */
    record Nack(long sequence) implements SwimMessage {}

    /**
     * The response to a ping for a different uid. The sender now listens at that address, which proves that the pinged
     * node has terminated.
     *
     * @param sequence the sequence number of the ping
     * @param replacedNode the node that the ping was addressed to
     */
    record NodeReplaced(long sequence, NodeId replacedNode) implements SwimMessage {}

    /** Asks the recipient to probe a suspect immediately, and to confirm the suspicion if that probe also fails. */
    record WitnessRequest(NodeId target, long incarnation) implements SwimMessage {}

    /** An empty message, for a packet that carries only gossip. */
    record Gossip() implements SwimMessage {}

    /**
     * Starts an anti-entropy exchange with one checksum per bucket of the sender's member table. The recipient replies
     * with its states in the buckets that differ.
     */
    record BucketChecksums(List<Integer> checksums) implements SwimMessage {
        public BucketChecksums {
            checksums = List.copyOf(checksums);
        }
    }

    /**
     * The member states in the buckets whose checksums differed during an anti-entropy exchange.
     *
     * @param states a batch of states; more may follow in further packets
     * @param requestedBuckets the buckets whose states the recipient should send back; may be empty
     */
    record BucketStates(List<MemberState> states, List<Integer> requestedBuckets) implements SwimMessage {
        public BucketStates {
            states = List.copyOf(states);
            requestedBuckets = List.copyOf(requestedBuckets);
        }
    }

    /**
     * The state that the sender of an ack has stored for the ack's recipient. It lets a suspect discover the suspicion
     * from any peer that it pings.
     *
     * @param status the recipient's status in the sender's member table
     * @param incarnation the recipient's incarnation in the sender's member table
     */
    public record RecipientStatus(Status status, long incarnation) {}

    /**
     * The content of one frame on the wire.
     *
     * @param from the sender
     * @param incarnation the sender's current incarnation, which is direct proof that it is alive
     * @param message the protocol message
     * @param gossip the piggybacked membership updates (SWIM section 4.1)
     */
    public record Packet(NodeId from, long incarnation, SwimMessage message, List<MemberState> gossip) {
        public Packet {
            gossip = List.copyOf(gossip);
        }
    }
}
