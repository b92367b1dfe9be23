/**
 * Decides which cluster a node joins and which node may form a new one, using contact points, time-limited votes and a
 * probation period for new clusters. The preconditions follow Pekko's Cluster Bootstrap (lowest address, stable view,
 * required number of contact points). Those alone do not guarantee a single cluster, so the votes are leases in the
 * sense of Gray and Cheriton (SOSP 1989).
 */
@NullMarked
package dev.muster.membership.formation;

import org.jspecify.annotations.NullMarked;
