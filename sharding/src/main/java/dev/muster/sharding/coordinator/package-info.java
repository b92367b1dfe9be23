/**
 * Pekko's shard coordinator, made to place many shards with one write and to empty a leaving node group by group. Only this package knows the inside
 * of Pekko Cluster Sharding.
 */
@NullMarked
package dev.muster.sharding.coordinator;

import org.jspecify.annotations.NullMarked;
