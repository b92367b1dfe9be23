/** Prevents log injection: every log message stays on one line, even if it contains text from users or other nodes. */
@Internal
@NullMarked
package dev.muster.membership.log;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
