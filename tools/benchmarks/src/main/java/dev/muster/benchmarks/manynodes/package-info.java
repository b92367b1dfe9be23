/**
 * Runs up to a hundred complete nodes on one machine, and measures how they form a cluster, idle and survive changes.
 *
 * <p>In the benchmark's JVM, the scenarios drive a {@code HostedCluster}. Its nodes and their load run in child JVMs,
 * whose main class is {@code NodeHost}.
 */
@NullMarked
package dev.muster.benchmarks.manynodes;

import org.jspecify.annotations.NullMarked;
