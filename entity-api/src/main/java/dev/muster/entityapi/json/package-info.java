/** The JSON form of requests, replies and failures, which the HTTP API and its client share. It does not use Pekko. */
@Internal
@NullMarked
package dev.muster.entityapi.json;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
