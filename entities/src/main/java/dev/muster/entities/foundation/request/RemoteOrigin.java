package dev.muster.entities.foundation.request;

import dev.muster.membership.NodeId;
import org.jspecify.annotations.Nullable;

/** The reply target of a request that has come from another node. */
public interface RemoteOrigin extends ReplyTo {
    NodeId from();

    /** Returns the node that has sent a request, or null if it is this one. */
    static @Nullable NodeId of(ReplyTo replyTo) {
        return replyTo instanceof RemoteOrigin remote ? remote.from() : null;
    }
}
