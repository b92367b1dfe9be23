/** Measures what it costs to create, write, passivate and recover event-sourced entities. */
@NullMarked
package dev.muster.benchmarks.lifecycle;

import org.jspecify.annotations.NullMarked;
