/** Internal: the delays between retries, for all modules. Nothing here depends on Pekko, because the client uses it. */
@Internal
@NullMarked
package dev.muster.membership.retry;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
