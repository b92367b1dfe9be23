/** What it costs that money moves once. */
@NullMarked
package dev.muster.benchmarks.delivery;

import org.jspecify.annotations.NullMarked;
