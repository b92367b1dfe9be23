package dev.muster.sharding.explore;

import dev.muster.simulation.StateDigest;
import java.util.List;

/** What lies in a queue of the model; what the numbers mean depends on the kind. */
record Item(Kind kind, int a, int b, int c, int epoch) {
    enum Kind {
        /** A message to an entity (a) from a sender (b) with its number (c). */
        MESSAGE,
        /** The last under an epoch (a), of a round (b). */
        FLUSHED,
        /** A question of a node (a) with its attempt (b). */
        LOCATE_SHARD,
        /** An entity is to leave memory. */
        LEAVE,
        /** The coordinator takes the shard away. */
        HAND_OFF,
        /** Answer to an attempt (a), with an epoch (b). */
        SHARD_LOCATED,
        /** Hold: an epoch (a) and a round (b). */
        DRAIN_SHARD,
        /** An epoch (a) is over. */
        SHARD_RELEASED
    }

    static Item of(Kind kind, long a, long b) {
        return new Item(kind, (int) a, (int) b, 0, 0);
    }

    static Item message(int entity, int sender, int number) {
        return new Item(Kind.MESSAGE, entity, sender, number, 0);
    }

    Item under(int newEpoch) {
        return new Item(kind, a, b, c, newEpoch);
    }

    @SuppressWarnings("EnumOrdinal") // a digest lasts no longer than the run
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
