/** Measures the network traffic and CPU time of the members of an idle cluster. */
@NullMarked
package dev.muster.benchmarks.membership;

import org.jspecify.annotations.NullMarked;
