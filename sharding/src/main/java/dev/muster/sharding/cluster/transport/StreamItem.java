package dev.muster.sharding.cluster.transport;

import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.request.EncodedReply;
import dev.muster.sharding.foundation.request.RequestDelivery;

/** One message on a stream. */
public sealed interface StreamItem {
    /**
     * Returns the size of the encoded payload. Returns 0 for a request that is not encoded until it is sent, which
     * applies only to small requests.
     */
    int payloadBytes();

    /** A request to an entity, addressed to one ownership epoch of its shard. */
    record Request(int shard, long epoch, RequestDelivery delivery) implements StreamItem {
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

    /** A tell that is returned to its sender because it cannot be executed yet. */
    record ReturnedTell(RequestDelivery delivery, String reason) implements StreamItem {
        /** Short enough that the item still fits in a frame with a request of the maximum size. */
        private static final int MAX_REASON_LENGTH = 500;

        public ReturnedTell {
            reason = Unicode.truncate(reason, MAX_REASON_LENGTH);
        }

        @Override
        public int payloadBytes() {
            return payloadBytesOf(delivery);
        }
    }

    /** Follows the last request that is sent to a shard in an ownership epoch. */
    record FlushMarker(String entityType, int shard, long epoch, long round) implements StreamItem {
        @Override
        public int payloadBytes() {
            return 0;
        }
    }

    private static int payloadBytesOf(RequestDelivery delivery) {
        return delivery.request() instanceof EncodedValue encoded
                ? encoded.cbor().size()
                : 0;
    }
}
