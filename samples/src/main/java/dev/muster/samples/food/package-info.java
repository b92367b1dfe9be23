/** A food delivery order, which shows workflows with conditions, loops, parallel branches and children. */
@NullMarked
package dev.muster.samples.food;

import org.jspecify.annotations.NullMarked;
