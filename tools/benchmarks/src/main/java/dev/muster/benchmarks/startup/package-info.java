/** From the start of processes to a cluster in which an entity answers, and what it costs. */
@NullMarked
package dev.muster.benchmarks.startup;

import org.jspecify.annotations.NullMarked;
