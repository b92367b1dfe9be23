/**
 * Runs a cluster of real JVMs from a JUnit 5 test and injects faults into it. Start with
 * {@link dev.muster.testkit.ClusterTest}.
 */
@NullMarked
package dev.muster.testkit;

import org.jspecify.annotations.NullMarked;
