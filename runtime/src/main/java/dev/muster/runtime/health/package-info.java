/** A node's readiness checks and metrics. */
@NullMarked
package dev.muster.runtime.health;

import org.jspecify.annotations.NullMarked;
