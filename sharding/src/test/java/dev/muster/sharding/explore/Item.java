package dev.muster.sharding.explore;

import dev.muster.simulation.StateDigest;
import java.util.List;

/** An element of a queue in the model. The meaning of the numbers depends on the kind. */
record Item(Kind kind, int a, int b, int c, int epoch) {
    enum Kind {
        /** A message to an entity (a) from a sender (b), with its sequence number (c). */
        MESSAGE,
        /** The flush marker of an epoch (a) and a round (b). */
        FLUSHED,
        /** A locate request from a node (a), with its attempt number (b). */
        LOCATE_SHARD,
        /** A request to passivate an entity. */
        LEAVE,
        /** The coordinator's request to hand off the shard. */
        HAND_OFF,
        /** The reply to a locate attempt (a), with the epoch (b). */
        SHARD_LOCATED,
        /** A request to hold new messages and flush, for an epoch (a) and a round (b). */
        DRAIN_SHARD,
        /** The notification that an epoch (a) has ended. */
        SHARD_RELEASED,
        /** A message that a stopping shard returns to its sender's node. */
        HANDED_BACK,
        /** Follows the last such message. */
        HAND_BACK_MARKER,
        /** The echo of that marker. */
        HAND_BACK_CONFIRMED
    }

    static Item of(Kind kind, long a, long b) {
        return new Item(kind, (int) a, (int) b, 0, 0);
    }

    static Item message(int entity, int sender, int number) {
        return new Item(Kind.MESSAGE, entity, sender, number, 0);
    }

    Item as(Kind newKind) {
        return new Item(newKind, a, b, c, epoch);
    }

    Item under(int newEpoch) {
        return new Item(kind, a, b, c, newEpoch);
    }

    @SuppressWarnings("EnumOrdinal") // digests are never persisted
    static void digest(List<Item> items, StateDigest digest) {
        digest.add(items.size());
        for (Item item : items) {
            digest.add(item.kind.ordinal() + 64L * item.a);
            digest.add(item.b + ((long) item.c << 20) + ((long) item.epoch << 40));
        }
    }

    @Override
    public String toString() {
        return kind + "(" + a + ", " + b + ", " + c + ")";
    }
}
