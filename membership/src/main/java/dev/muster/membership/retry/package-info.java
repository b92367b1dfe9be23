/** Internal: the delays between retries, for all modules. Nothing here depends on Pekko, because the client uses it. */
@NullMarked
package dev.muster.membership.retry;

import org.jspecify.annotations.NullMarked;
