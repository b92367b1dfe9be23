package dev.muster.crdt.replication;

import dev.muster.membership.MembershipEvent;

/** What follows the members as the replicator does. Called by its actor only. */
public interface MembershipObserver {
    /** A membership event has come. */
    void onMembershipEvent(long nowNanos, MembershipEvent event);

    /** Called now and then. */
    void tick(long nowNanos);
}
