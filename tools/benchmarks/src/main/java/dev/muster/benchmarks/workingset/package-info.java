/** Measures a node whose entities need ten times its heap. */
@NullMarked
package dev.muster.benchmarks.workingset;

import org.jspecify.annotations.NullMarked;
