package dev.muster.membership.internal;

import org.apache.pekko.actor.ActorSystem;

/**
 * The name under which a Muster node configures {@link dev.muster.membership.lease.MusterDowning}. Pekko compares the class name of the
 * downing provider when a node joins, so it cannot change in a running cluster.
 */
public final class MusterDowning extends dev.muster.membership.lease.MusterDowning {
    /** Creates the downing provider. Pekko calls this constructor by reflection. */
    public MusterDowning(ActorSystem system) {
        super(system);
    }
}
