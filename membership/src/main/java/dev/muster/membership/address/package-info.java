/** Parses and normalizes node addresses, and classifies socket errors. */
@Internal
@NullMarked
package dev.muster.membership.address;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
