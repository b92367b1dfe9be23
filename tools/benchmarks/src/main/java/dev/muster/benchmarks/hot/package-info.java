/** One value that all clients add to: a replicated counter beside an entity. */
@NullMarked
package dev.muster.benchmarks.hot;

import org.jspecify.annotations.NullMarked;
