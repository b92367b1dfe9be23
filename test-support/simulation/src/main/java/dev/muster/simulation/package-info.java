/**
 * A deterministic simulator with virtual time and a virtual network. Several state machines run against each other in
 * one thread, and a seed replays a run. The package also injects link and node faults from a fault plan, counts rare
 * events for coverage, and explores state spaces exhaustively.
 */
@NullMarked
package dev.muster.simulation;

import org.jspecify.annotations.NullMarked;
