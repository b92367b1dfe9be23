package dev.muster.membership.internal;

import org.apache.pekko.actor.ActorSystem;

/**
 * The former class name of {@link dev.muster.membership.lease.MusterDowning}. Existing configurations refer to this
 * name, and running nodes announce it. It must remain available because Pekko compares the class name of the downing
 * provider when a node joins.
 *
 * @deprecated configure {@link dev.muster.membership.lease.MusterDowning} in new clusters
 */
@Deprecated
public final class MusterDowning extends dev.muster.membership.lease.MusterDowning {
    /** Creates the downing provider. Pekko calls this constructor by reflection. */
    public MusterDowning(ActorSystem system) {
        super(system);
    }
}
