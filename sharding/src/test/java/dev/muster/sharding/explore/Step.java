package dev.muster.sharding.explore;

/** One atomic transition of the model. */
record Step(Kind kind, int a, int b) {
    enum Kind {
        /** A sender (a) takes its next step. */
        SEND,
        /** The receiving end of the stream from node (a) to node (b) takes its next step. */
        STREAM,
        /** The thread that delivers the held messages of a node (a) takes its next step. */
        DRAIN,
        /** The region of a node (a) processes its next item. */
        REGION,
        /** The shard of a node (a) processes its next item. */
        SHARD,
        /** An activation (a) processes its next item. */
        ENTITY,
        /** An idle activation (a) closes. */
        CLOSE,
        /** A grace period (a) ends. */
        GRACE,
        /** A node (a) receives a message from the owner actor of a node (b). */
        TOLD,
        /** The coordinator starts the hand-off, and all regions discard the shard's home. */
        BEGIN,
        /** The last entity of the stopping shard has stopped on a node (a). */
        STOPPED,
        /** The shard of a crashed owner (a) is reallocated. */
        REHOME,
        /** A node (a) sees that another (b) was removed. */
        REMOVED,
        /** A node (a) acquires its first lease. */
        LEASED,
        /** The entity of an activation (a) is selected for passivation. */
        PASSIVATE,
        /** A node (a) prepares a hand-off. */
        PREPARE,
        /** A node (a) begins to leave the cluster. */
        DEPART,
        /** A node (a) abandons its hand-off. */
        SURRENDER,
        /** The entities of a node (a) have used up the time for their queues. */
        HAND_BACK,
        /** A node (a) crashes. */
        CRASH,
        /** The route of a node (a) receives a clock tick. */
        TICK
    }

    /** Returns whether a run may end without taking this step. */
    boolean isOptional() {
        return kind.compareTo(Kind.PASSIVATE) >= 0;
    }

    @Override
    public String toString() {
        return kind + "(" + a + ", " + b + ")";
    }
}
