/**
 * A request in flight and its reply: the envelope, the idempotency key, their fields in frames, and the pending asks
 * of a node with their deadlines and retries.
 */
@NullMarked
package dev.muster.sharding.foundation.request;

import org.jspecify.annotations.NullMarked;
