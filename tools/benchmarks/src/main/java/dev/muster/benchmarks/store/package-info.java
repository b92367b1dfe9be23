/** What the journal takes and gives back in a second. */
@NullMarked
package dev.muster.benchmarks.store;

import org.jspecify.annotations.NullMarked;
