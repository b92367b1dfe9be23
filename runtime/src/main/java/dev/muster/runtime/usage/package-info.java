/** Tells operators which entities use the memory, and where requests spend their time. */
@Internal
@NullMarked
package dev.muster.runtime.usage;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
