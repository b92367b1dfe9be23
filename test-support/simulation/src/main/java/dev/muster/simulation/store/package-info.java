/** A store for the tests of several modules. */
@NullMarked
package dev.muster.simulation.store;

import org.jspecify.annotations.NullMarked;
