/** Every order of some disturbances of a small cluster, as far as it differs in what the state machines hold. */
@NullMarked
package dev.muster.simulation.exploration;

import org.jspecify.annotations.NullMarked;
