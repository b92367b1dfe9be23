/** A bounded, in-memory log of recent events on a node. */
@NullMarked
package dev.muster.runtime.timeline;

import org.jspecify.annotations.NullMarked;
