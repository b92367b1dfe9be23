/** Measures views: the cost of a page, how soon a row follows a write, the cost for other types, and builds. */
@NullMarked
package dev.muster.benchmarks.views;

import org.jspecify.annotations.NullMarked;
