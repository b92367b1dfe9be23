/** Finds proof, and mere hints, that the process of a member has exited: file locks, ports and closed connections. */
@Internal
@NullMarked
package dev.muster.membership.exit;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
