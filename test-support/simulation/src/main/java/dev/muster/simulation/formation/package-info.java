/**
 * Simulates nodes racing to form a cluster in virtual time. It checks that two clusters never exist at the same
 * instant, and that all nodes end up in one cluster.
 */
@NullMarked
package dev.muster.simulation.formation;

import org.jspecify.annotations.NullMarked;
