package dev.muster.sharding.cluster.routing;

import dev.muster.entityapi.protocol.Envelope;
import dev.muster.membership.NodeId;
import dev.muster.sharding.cluster.placement.LoadReport;
import java.util.List;
import org.apache.pekko.actor.DeadLetterSuppression;

/** The messages that nodes exchange to locate shards, hand them off and report their load. */
public sealed interface ControlMessage extends Envelope {
    /** Returns the name of the entity type. */
    String type();

    /** Requests the owner of a shard. It is routed through Pekko's shard region to the shard's owner actor. */
    record LocateShard(String type, int shard, long attempt, NodeId from) implements ControlMessage {}

    /** The owner's reply to {@link LocateShard}. */
    record ShardLocated(String type, int shard, long attempt, NodeId owner, long epoch) implements ControlMessage {}

    /** What the owner of a shard sends to its senders during a hand-off. */
    sealed interface OwnerNotice extends ControlMessage {}

    /** The notices that the shards of a group send to one member at about the same time, in their order. */
    record OwnerNotices(String type, List<OwnerNotice> notices) implements ControlMessage {
        static final int MAX_NOTICES = 256;

        public OwnerNotices {
            notices = List.copyOf(notices);
        }
    }

    /** Sent by the owner to make a sender hold further messages for the shard and flush its streams. */
    record DrainShard(String type, int shard, NodeId owner, long epoch, long round) implements OwnerNotice {}

    /** Sent by the owner to its senders after the shard has stopped. */
    record ShardReleased(String type, int shard, NodeId owner, long epoch) implements OwnerNotice {}

    /**
     * Sent by the coordinator to request a host's load, but only to members that advertise support for it. It also
     * serves as a greeting between members that advertise no types.
     */
    record QueryLoad(String type) implements ControlMessage, DeadLetterSuppression {}

    /** The host's reply to {@link QueryLoad}. */
    record LoadReported(String type, LoadReport report) implements ControlMessage, DeadLetterSuppression {}

    /** Sent by the coordinator before a group of shards stops. The node's region forgets their homes, and answers once. */
    record ForgetHomes(String type, List<Integer> shards) implements ControlMessage, DeadLetterSuppression {
        public ForgetHomes {
            shards = List.copyOf(shards);
        }
    }

    /** Sent by the coordinator after it has published the new homes of shards. */
    record ShardsMoved(String type, List<Integer> shards) implements ControlMessage, DeadLetterSuppression {
        public ShardsMoved {
            shards = List.copyOf(shards);
        }
    }

    /** Sent by the coordinator to make an owner quiesce shards for a hand-off. */
    record PrepareHandOff(String type, List<Integer> shards, long round) implements ControlMessage {
        public PrepareHandOff {
            shards = List.copyOf(shards);
        }
    }

    /** Sent by the owner to report the shards that are quiesced and can be handed off. */
    record HandOffPrepared(String type, List<Integer> shards, long round) implements ControlMessage {
        public HandOffPrepared {
            shards = List.copyOf(shards);
        }
    }

    /**
     * Sent by the owner to withdraw shards from this round, whether or not they were quiesced. Either it serves them
     * again, or they are being stopped for another reason.
     */
    record HandOffWithdrawn(String type, List<Integer> shards, long round)
            implements ControlMessage, DeadLetterSuppression {
        public HandOffWithdrawn {
            shards = List.copyOf(shards);
        }
    }
}
