/** What a node's own pages cost it, and how soon they answer. */
@NullMarked
package dev.muster.benchmarks.pages;

import org.jspecify.annotations.NullMarked;
