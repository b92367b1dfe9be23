/** When a JVM did not get to run, though no test held it. */
@NullMarked
package dev.muster.testkit.stall;

import org.jspecify.annotations.NullMarked;
