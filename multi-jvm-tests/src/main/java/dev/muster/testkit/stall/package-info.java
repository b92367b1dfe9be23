/** Detects stalls: periods in which a JVM did not run even though the test had not paused or limited it. */
@NullMarked
package dev.muster.testkit.stall;

import org.jspecify.annotations.NullMarked;
