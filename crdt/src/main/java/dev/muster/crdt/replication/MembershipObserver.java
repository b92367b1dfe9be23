package dev.muster.crdt.replication;

import dev.muster.membership.MembershipEvent;

/** Receives the same membership events and ticks as the replicator. Only the replicator actor calls it. */
public interface MembershipObserver {
    void onMembershipEvent(long nowNanos, MembershipEvent event);

    /** Called once per flush interval. */
    void tick(long nowNanos);
}
