/** Derives element codecs from classes, using a record encoding that another module provides. */
@Internal
@NullMarked
package dev.muster.crdt.element;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
