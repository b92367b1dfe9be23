package dev.muster.sharding.transport;

import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.Delivery;

/** One message of a stream. */
public sealed interface Item {
    /** How many bytes its value has; 0 for one that is encoded when it leaves, as only small ones are. */
    int size();

    /** A request for an entity of a shard, in the ownership epoch {@code epoch} of its owner. */
    record Request(int shard, long epoch, Delivery delivery) implements Item {
        @Override
        public int size() {
            return sizeOf(delivery);
        }
    }

    /** The answer to an ask of the node it goes to. */
    record Reply(long ask, Answer answer) implements Item {
        @Override
        public int size() {
            return answer.value().size();
        }
    }

    /** A request that the node it goes to had told, and that cannot be carried out yet, for the reason {@code text}. */
    record Returned(Delivery delivery, String text) implements Item {
        /** With a request of the largest size it still fits a frame. */
        private static final int LONGEST_TEXT = 500;

        public Returned {
            text = Unicode.truncate(text, LONGEST_TEXT);
        }

        @Override
        public int size() {
            return sizeOf(delivery);
        }
    }

    /** All requests for a shard, in an ownership epoch, are in front of this one. */
    record Flushed(String entityType, int shard, long epoch, long round) implements Item {
        @Override
        public int size() {
            return 0;
        }
    }

    private static int sizeOf(Delivery delivery) {
        return delivery.request() instanceof Encoded encoded ? encoded.cbor().size() : 0;
    }
}
