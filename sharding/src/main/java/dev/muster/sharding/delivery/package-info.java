/** A request on its way to an entity and its answer on the way back: who waits for it, by which key it runs once, and their fields in frames. */
@NullMarked
package dev.muster.sharding.delivery;

import org.jspecify.annotations.NullMarked;
