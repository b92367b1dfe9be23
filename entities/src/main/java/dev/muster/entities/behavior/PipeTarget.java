package dev.muster.entities.behavior;

import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.sharding.RequestContext;

/** A reference through which the result of a pipe reaches its entity as a tell, wherever that lives. Thread safe. */
public interface PipeTarget {
    /**
     * Creates the tell.
     *
     * @throws dev.muster.sharding.UnserializableMessage if the request cannot be sent to another node
     */
    RequestDelivery toPipeResult(
            Object request, RequestContext context, String trace, RequestDelivery.PipeResult epochs);

    /**
     * Sends the tell, also while the node is leaving.
     *
     * @throws dev.muster.sharding.Overloaded if there is no room for it now
     * @throws dev.muster.sharding.NotOwner if the node has stopped
     */
    void sendPipeResult(RequestDelivery result);
}
