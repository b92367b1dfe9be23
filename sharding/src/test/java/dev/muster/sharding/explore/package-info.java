/**
 * A model of the data plane built around its real state machines. It runs in two ways: exhaustively over every
 * interleaving of a small scenario, and with random schedules of a large one. The exhaustive search works like an
 * explicit-state model checker: depth first, with a set of visited states.
 */
@NullMarked
package dev.muster.sharding.explore;

import org.jspecify.annotations.NullMarked;
