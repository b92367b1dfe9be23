/**
 * Simulates downing, leases and shard ownership on a model of Pekko Cluster. It checks that two nodes never act for the
 * same entity, and that a quorum keeps serving.
 */
@NullMarked
package dev.muster.simulation.downing;

import org.jspecify.annotations.NullMarked;
