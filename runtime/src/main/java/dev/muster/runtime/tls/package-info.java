/** Loads, checks and reloads the TLS certificates of the cluster port, the web port and the HTTP API. */
@Internal
@NullMarked
package dev.muster.runtime.tls;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
