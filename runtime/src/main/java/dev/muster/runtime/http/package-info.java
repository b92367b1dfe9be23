/**
 * The HTTP/1.1 server behind a node's web port and API port. It knows connections, limits and timeouts, but no routes.
 * This is the only package of the runtime that uses Netty.
 */
@Internal
@NullMarked
package dev.muster.runtime.http;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
