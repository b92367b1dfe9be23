/**
 * Protects the log: every message stays on one line, even if it contains text from users or other nodes, and a repeated
 * failure is counted instead of logged again.
 */
@Internal
@NullMarked
package dev.muster.membership.log;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
