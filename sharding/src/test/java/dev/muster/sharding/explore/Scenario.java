package dev.muster.sharding.explore;

import java.util.List;

/**
 * The configuration of a run of the model.
 *
 * @param nodes the number of nodes; the first one initially owns the shard
 * @param senders the node of each sender
 * @param messages the number of messages that each sender sends to each entity
 * @param entities the number of entities in the shard
 * @param limits how often each optional step may occur
 * @param handsBack whether a stopping shard may run out of time for its queues
 */
record Scenario(int nodes, List<Integer> senders, int messages, int entities, Limits limits, boolean handsBack) {
    /**
     * Limits on how often each optional step may occur.
     *
     * @param passivations the maximum number of passivations
     * @param handOffs the maximum number of hand-offs started
     * @param surrenders the maximum number of hand-offs abandoned
     * @param retries the maximum number of premature retries
     * @param change the membership change that may occur
     */
    record Limits(int passivations, int handOffs, int surrenders, int retries, Change change) {}

    /** A membership change, which occurs at most once. */
    enum Change {
        NONE,
        /** The first node crashes. */
        CRASHING,
        /** All nodes except the first start without a lease. */
        JOINING,
        /** The first node leaves the cluster, so its only hand-off is final. */
        LEAVING
    }

    public static Scenario of(List<Integer> senders, int messages) {
        return new Scenario(2, senders, messages, 1, new Limits(0, 0, 0, 0, Change.NONE), false);
    }

    Scenario passivating(int times) {
        return with(new Limits(times, limits.handOffs, limits.surrenders, limits.retries, limits.change));
    }

    Scenario handingOff(int times) {
        return with(new Limits(limits.passivations, times, limits.surrenders, limits.retries, limits.change));
    }

    Scenario surrendering(int times) {
        return with(new Limits(limits.passivations, limits.handOffs, times, limits.retries, limits.change));
    }

    Scenario retrying(int times) {
        return with(new Limits(limits.passivations, limits.handOffs, limits.surrenders, times, limits.change));
    }

    Scenario handingBack() {
        return new Scenario(nodes, senders, messages, entities, limits, true);
    }

    Scenario crashing() {
        return changing(Change.CRASHING);
    }

    Scenario changing(Change change) {
        return with(new Limits(limits.passivations, limits.handOffs, limits.surrenders, limits.retries, change));
    }

    private Scenario with(Limits changed) {
        return new Scenario(nodes, senders, messages, entities, changed, handsBack);
    }
}
