/** The JSON form of a request and its reply, which the HTTP API shares with its Java client. */
@Internal
@NullMarked
package dev.muster.entityapi.client;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
