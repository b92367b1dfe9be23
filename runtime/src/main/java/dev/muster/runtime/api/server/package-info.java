/** Serves the HTTP API on a port of the node's own. This is the only package of the runtime that uses Netty. */
@Internal
@NullMarked
package dev.muster.runtime.api.server;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
