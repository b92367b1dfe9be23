/** How soon entities answer again after their node has died, stands still or is cut off. */
@NullMarked
package dev.muster.benchmarks.failover;

import org.jspecify.annotations.NullMarked;
