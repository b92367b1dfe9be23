/**
 * Rolling releases: the contract that records the schemas of stored data, and the rules for when a new release may
 * start to write data that the previous one cannot read.
 */
@NullMarked
package dev.muster.sharding.cluster.release;

import org.jspecify.annotations.NullMarked;
