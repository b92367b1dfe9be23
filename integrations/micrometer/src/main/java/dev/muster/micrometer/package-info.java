/** Metrics and traces of a node, for whatever system Micrometer speaks to. */
@NullMarked
package dev.muster.micrometer;

import org.jspecify.annotations.NullMarked;
