/** Forks JVMs, signals them and ends them, for the test kit, the benchmarks and the demo; not an API for programs. */
@NullMarked
package dev.muster.harness;

import org.jspecify.annotations.NullMarked;
