/** What a lock costs, beside one on etcd. */
@NullMarked
package dev.muster.benchmarks.locks;

import org.jspecify.annotations.NullMarked;
