package dev.muster.sharding.explore;

/** One thing that happens next. */
record Step(Kind kind, int a, int b) {
    enum Kind {
        /** A sender (a) goes on. */
        SEND,
        /** The end of the stream from a node (a) at another (b) goes on. */
        STREAM,
        /** Who delivers what was held at a node (a) goes on. */
        DRAIN,
        /** A node's (a) region takes its next item. */
        REGION,
        /** A node's (a) shard takes its next item. */
        SHARD,
        /** An activation (a) takes its next item. */
        ENTITY,
        /** An activation (a) that has nothing to do closes. */
        CLOSE,
        /** A grace period (a) is over. */
        GRACE,
        /** What the owner actor of a node (b) told another (a) arrives. */
        TOLD,
        /** The coordinator lets all regions forget the shard. */
        BEGIN,
        /** The shard has stopped at a node (a). */
        STOPPED,
        /** A crashed owner's (a) shard gets another home. */
        REHOME,
        /** A node (a) learns that another (b) was removed. */
        REMOVED,
        /** A node (a) gets its first lease. */
        LEASED,
        /** The entity of an activation (a) is to be passivated. */
        PASSIVATE,
        /** A node (a) prepares a hand-off. */
        PREPARE,
        /** A node (a) begins to leave the cluster. */
        DEPART,
        /** A node (a) gives its hand-off up. */
        SURRENDER,
        /** A node (a) crashes. */
        CRASH,
        /** A node's (a) route is told that time has passed. */
        TICK
    }

    /** Whether it need not happen. */
    boolean isOptional() {
        return kind.compareTo(Kind.PASSIVATE) >= 0;
    }

    @Override
    public String toString() {
        return kind + "(" + a + ", " + b + ")";
    }
}
