/** The pure state machine that decides when an entity starts, handles inputs, restarts and stops. */
@NullMarked
package dev.muster.sharding.core.lifecycle;

import org.jspecify.annotations.NullMarked;
