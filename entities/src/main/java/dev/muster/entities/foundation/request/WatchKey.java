package dev.muster.entities.foundation.request;

import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.sharding.RequestContext;

/**
 * Marks a request as a poll: a node asks for what follows a position, and the entity replies once there is something.
 * The payload is the watched query, or {@link #NO_QUERY} for the entity's events or a topic's messages.
 *
 * @param feedId identifies the polling node's feed. A poll replaces the feed's previous one
 * @param epoch the epoch of the position
 * @param position the last sequence number that the node has seen, or the hash of the last reply to the query;
 *     {@link #NO_POSITION} if there is none
 * @param isImmediate whether to reply even if there is nothing new
 */
public record WatchKey(long feedId, long epoch, long position, boolean isImmediate) implements DeliveryKey {
    /** The context of a feed that was opened for a signed-in user without that user's context. */
    public static final RequestContext UNBOUND_FEED = RequestContext.of("muster-unbound", "feed");

    public static final EncodedValue NO_QUERY = new EncodedValue("", Cbor.EMPTY);
    public static final long NO_POSITION = -1;

    /** The feed id of a single read, which replaces no other poll. */
    public static final long NO_FEED = 0;

    /** Asks for nothing, and only keeps its entity active. */
    public static final WatchKey KEEP_ACTIVE = new WatchKey(NO_FEED, 0, NO_POSITION, true);
}
