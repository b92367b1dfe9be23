/** Compares the latency of Muster's locks with that of etcd. */
@NullMarked
package dev.muster.benchmarks.locks;

import org.jspecify.annotations.NullMarked;
