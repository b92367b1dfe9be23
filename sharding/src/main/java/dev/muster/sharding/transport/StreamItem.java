package dev.muster.sharding.transport;

import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.request.EncodedReply;
import dev.muster.sharding.request.RequestDelivery;

/** One message of a stream. */
public sealed interface StreamItem {
    /** How many bytes its value has; 0 for one that is encoded when it leaves, as only small ones are. */
    int payloadBytes();

    /** A request for an entity of a shard, in the ownership epoch {@code epoch} of its owner. */
    record Request(int shard, long epoch, RequestDelivery delivery) implements StreamItem {
        @Override
        public int payloadBytes() {
            return payloadBytesOf(delivery);
        }
    }

    /** The answer to an ask of the node it goes to. */
    record Reply(long correlationId, EncodedReply answer) implements StreamItem {
        @Override
        public int payloadBytes() {
            return answer.value().size();
        }
    }

    /** A request that the node it goes to had told, and that cannot be carried out yet, for the reason {@code reason}. */
    record ReturnedTell(RequestDelivery delivery, String reason) implements StreamItem {
        /** With a request of the largest size it still fits a frame. */
        private static final int MAX_REASON_LENGTH = 500;

        public ReturnedTell {
            reason = Unicode.truncate(reason, MAX_REASON_LENGTH);
        }

        @Override
        public int payloadBytes() {
            return payloadBytesOf(delivery);
        }
    }

    /** All requests for a shard, in an ownership epoch, are in front of this one. */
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
