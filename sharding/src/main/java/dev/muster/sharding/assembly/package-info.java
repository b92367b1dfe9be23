/** Provides the API's entry points with a real node, a test kit or a protocol table. */
@Internal
@NullMarked
package dev.muster.sharding.assembly;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
