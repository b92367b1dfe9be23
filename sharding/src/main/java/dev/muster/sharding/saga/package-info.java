/** The way of a workflow through its steps and back: a saga (Garcia-Molina and Salem, 1987). */
@NullMarked
package dev.muster.sharding.saga;

import org.jspecify.annotations.NullMarked;
