package dev.muster.membership.lease;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.resolver.ResolverProvider;
import org.apache.pekko.actor.ActorSystem;

/**
 * Muster's split brain resolver, which any Pekko Cluster application can use as its downing provider. It downs a member
 * as soon as a quorum confirms that the member's process has exited or its lease has expired. A Muster {@code Node}
 * enables it automatically. Other applications set:
 *
 * <pre>{@code
 * pekko.cluster.downing-provider-class = "dev.muster.membership.lease.MusterDowning"
 * }</pre>
 *
 * <p>The settings are under {@code muster.downing} and must be the same on all nodes. {@code strategy} selects the side
 * of a partition that survives, and defaults to {@code keep-majority}.
 *
 * <p>By default, the resolver assumes that the application's actors do not check {@code NodeLease} before they act. A
 * node on the losing side therefore stops as soon as it loses its lease, and Pekko waits for {@code stop-within} (5
 * seconds by default) before it replaces a removed member. If all actors check the lease, {@code hosts-ask-for-lease =
 * on} turns off both precautions.
 *
 * <p>With {@code dry-run = on}, Pekko's own resolver makes the decisions, and Muster only logs what it would have done.
 */
public class MusterDowning extends ResolverProvider {
    /**
     * Creates the provider. Pekko calls this constructor by reflection when the cluster starts.
     *
     * @throws IllegalArgumentException if a setting under {@code muster.downing} is missing or invalid; the message
     *     names the key
     */
    public MusterDowning(ActorSystem system) {
        super(system, OneLineLogger.of(MusterDowning.class));
    }
}
