package dev.muster.crdt.replication;

import dev.muster.membership.MembershipEvent;

/** Receives the same membership events and ticks as the replicator. Only the replicator actor calls it. */
public interface MembershipObserver {
    void onMembershipEvent(long nowNanos, MembershipEvent event);

    /** Called once per flush interval while {@link #needsTicks} returns true, and less often otherwise. */
    void tick(long nowNanos);

    /** Returns whether the passing of time alone can change anything. */
    boolean needsTicks();
}
