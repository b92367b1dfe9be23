package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.sharding.cluster.handoff.LeaveStatus;
import java.util.List;

/** One message on a stream. */
public sealed interface StreamItem {
    /**
     * Returns the size of the encoded payload. Returns 0 for a request that is not encoded until it is sent, which
     * applies only to small requests.
     */
    int payloadBytes();

    /** An item that stays in order with the others of its entity. */
    sealed interface OfEntity extends StreamItem {
        int shard();

        RequestDelivery delivery();
    }

    /** An item that stays behind the earlier items of its shard's entities. */
    sealed interface Marker extends StreamItem {
        String entityType();

        int shard();

        @Override
        default int payloadBytes() {
            return 0;
        }
    }

    /** A request to an entity, addressed to one ownership epoch of its shard. */
    record Request(int shard, long epoch, RequestDelivery delivery) implements OfEntity {
        @Override
        public int payloadBytes() {
            return payloadBytesOf(delivery);
        }
    }

    /** The reply to an ask from the receiving node. */
    record Reply(long correlationId, EncodedReply answer) implements StreamItem {
        @Override
        public int payloadBytes() {
            return answer.value().size();
        }
    }

    /**
     * Follows the last request that is sent to a shard in an ownership epoch.
     *
     * @param presentStays on the first stream, the {@linkplain RequestDelivery#senderStay stays} that have sent requests
     *     to the shard, and have not ended
     * @param idleStreams a bit for each other stream that this marker flushes too
     */
    record FlushMarker(
            String entityType, int shard, long epoch, long round, List<Integer> presentStays, int idleStreams)
            implements Marker {
        public FlushMarker(String entityType, int shard, long epoch, long round, List<Integer> presentStays) {
            this(entityType, shard, epoch, round, presentStays, 0);
        }

        public FlushMarker(String entityType, int shard, long epoch, long round) {
            this(entityType, shard, epoch, round, List.of());
        }

        FlushMarker withoutStays() {
            return new FlushMarker(entityType, shard, epoch, round);
        }

        FlushMarker withIdleStreams(int streams) {
            return new FlushMarker(entityType, shard, epoch, round, presentStays, streams);
        }

        @Override
        public int payloadBytes() {
            return Integer.BYTES * presentStays.size();
        }
    }

    /**
     * A request that was still queued when its shard stopped. The receiver sent it, and now sends it to the next owner.
     *
     * @param correlationId identifies an ask, whose content the receiver still has; 0 for a tell
     */
    record HandedBack(int shard, long epoch, RequestDelivery delivery, long correlationId) implements OfEntity {
        public boolean isTell() {
            return correlationId == StreamItemCodec.NO_CORRELATION_ID;
        }

        @Override
        public int payloadBytes() {
            return isTell() ? payloadBytesOf(delivery) : 0;
        }
    }

    /**
     * Follows the last request that a shard hands back on a stream, or the last one that a moving entity has sent. The
     * receiver echoes it as a confirmation.
     */
    record HandBackMarker(String entityType, int shard, long epoch, boolean isEcho) implements Marker {}

    /**
     * Makes the receiver hold the requests from one shard's entities to other shards, because those that they have sent
     * on the shard's former owner are still on their way. Later items end the wait for some of these recipients each.
     * Without an entity type, it makes the receiver hold all requests to a shard whose former owner is forwarding some.
     */
    record AwaitSender(
            String entityType,
            int shard,
            long epoch,
            String recipientType,
            List<Integer> recipientShards,
            boolean isOver)
            implements StreamItem {
        @Override
        public int payloadBytes() {
            return Integer.BYTES * recipientShards.size();
        }
    }

    /** Reports how far the sending node's leave has come. */
    record Leaving(LeaveStatus status) implements StreamItem {
        @Override
        public int payloadBytes() {
            return status.handedOff().entrySet().stream()
                    .mapToInt(type -> type.getKey().length()
                            + Integer.BYTES * type.getValue().size())
                    .sum();
        }
    }

    private static int payloadBytesOf(RequestDelivery delivery) {
        return delivery.request() instanceof EncodedValue encoded
                ? encoded.cbor().size()
                : 0;
    }
}
