/** The JSON form of requests, replies and failures, which the HTTP API and its client share. It does not use Pekko. */
@NullMarked
package dev.muster.sharding.foundation.json;

import org.jspecify.annotations.NullMarked;
