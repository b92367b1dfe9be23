/** Measures what it costs to create, write, passivate and recover event-sourced entities, and to write to a hot one. */
@NullMarked
package dev.muster.benchmarks.lifecycle;

import org.jspecify.annotations.NullMarked;
