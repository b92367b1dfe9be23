/**
 * Model checks the downing protocol by trying every ordering of a few disturbances in a small cluster. Orderings that
 * lead to the same state are explored only once.
 */
@NullMarked
package dev.muster.simulation.exploration;

import org.jspecify.annotations.NullMarked;
