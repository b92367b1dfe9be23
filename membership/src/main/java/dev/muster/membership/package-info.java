/**
 * Cluster membership and failure detection. {@link dev.muster.membership.Membership} reports the members and their
 * reachability, {@link dev.muster.membership.ClusterFormation} joins or forms a cluster, and
 * {@link dev.muster.membership.NodeLease} reports whether this node may act on behalf of the cluster.
 */
@NullMarked
package dev.muster.membership;

import org.jspecify.annotations.NullMarked;
