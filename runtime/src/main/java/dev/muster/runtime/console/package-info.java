/** The read-only web console, which shows a node's view of the cluster in a browser. */
@Internal
@NullMarked
package dev.muster.runtime.console;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
