package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import java.util.List;
import java.util.Optional;

/** What nodes say to each other; beside each message a packet carries gossip. */
public sealed interface SwimMessage {
    /**
     * Are you there? A {@code target} of {@link NodeId#ANY_RUN} asks whoever listens.
     *
     * @param sequence random, so that no one else can answer
     * @param target the run that is meant
     */
    record Ping(long sequence, NodeId target) implements SwimMessage {}

    /**
     * Ask another node for me (SWIM section 3.1).
     *
     * @param sequence of the asker's own ping, to be repeated in the answer
     * @param target the run that is meant
     */
    record IndirectPing(long sequence, NodeId target) implements SwimMessage {}

    /**
     * It is there: {@code subject} itself answers, or a helper passes its answer on.
     *
     * @param sequence of the ping
     * @param subject who answered
     * @param recipientStatus what the sender believes of the addressee; empty when it does not know it
     * @param digest the sum over what the sender believes of all
     */
    record Ack(long sequence, NodeId subject, Optional<RecipientStatus> recipientStatus, long digest)
            implements SwimMessage {}

    /** I am well, and your target has not answered me yet (Lifeguard section IV.A). */
    record Nack(long sequence) implements SwimMessage {}

    /**
     * Another run listens here: the sender. The one that was asked for is gone for certain.
     *
     * @param sequence of the ping
     * @param replacedNode the run that was asked for
     */
    record NodeReplaced(long sequence, NodeId replacedNode) implements SwimMessage {}

    /** I accuse {@code target}: probe it now, and say so if it does not answer you either. */
    record WitnessRequest(NodeId target, long incarnation) implements SwimMessage {}

    /** Nothing but gossip. */
    record Gossip() implements SwimMessage {}

    /** What I believe, as one number for each bucket of nodes: send me the facts of those that differ. */
    record BucketChecksums(List<Integer> checksums) implements SwimMessage {
        /** Copies the list. */
        public BucketChecksums {
            checksums = List.copyOf(checksums);
        }
    }

    /**
     * Facts of the buckets that differed.
     *
     * @param states some of them; more may follow in other packets
     * @param requestedBuckets the buckets to be answered with the addressee's facts; empty when nothing is wanted
     */
    record BucketStates(List<MemberState> states, List<Integer> requestedBuckets) implements SwimMessage {
        /** Copies the lists. */
        public BucketStates {
            states = List.copyOf(states);
            requestedBuckets = List.copyOf(requestedBuckets);
        }
    }

    /**
     * What an answering node believes of the one it answers, so that an accused node learns of it from any peer it talks to.
     *
     * @param status the status it is held in
     * @param incarnation the incarnation that is known
     */
    public record RecipientStatus(Status status, long incarnation) {}

    /**
     * One frame on the wire.
     *
     * @param from who sends it
     * @param incarnation the sender's own, which is first-hand proof of life
     * @param message what it is about
     * @param gossip facts that ride along (SWIM section 4.1)
     */
    public record Packet(NodeId from, long incarnation, SwimMessage message, List<MemberState> gossip) {
        /** Copies the gossip. */
        public Packet {
            gossip = List.copyOf(gossip);
        }
    }
}
