/** Downing, leases and ownership on a model of Pekko Cluster: no two nodes may act for one entity, and a quorum must go on. */
@NullMarked
package dev.muster.simulation.downing;

import org.jspecify.annotations.NullMarked;
