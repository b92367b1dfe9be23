/** The interface through which views, consumers, locks and the HTTP API plug into a node. */
@Internal
@NullMarked
package dev.muster.runtime.feature;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
