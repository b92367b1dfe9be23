/**
 * Starts, pauses and stops child JVMs for the test kit, the benchmarks and the demo. It is not an API for applications.
 */
@NullMarked
package dev.muster.harness;

import org.jspecify.annotations.NullMarked;
