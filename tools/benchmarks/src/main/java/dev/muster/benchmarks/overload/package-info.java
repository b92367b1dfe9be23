/** Measures how many useful replies a node gives when callers offer more than it can serve, and how it recovers. */
@NullMarked
package dev.muster.benchmarks.overload;

import org.jspecify.annotations.NullMarked;
