package dev.muster.entities.keyed;

import dev.muster.entities.foundation.request.RequestDelivery;

/** A keyed request whose handler has deferred the reply. */
public interface ParkedRequest {
    KeyedRequests.Original original();

    /** Is called for each request with the same {@linkplain KeyedRequestId#source source}, after its verdict. */
    void onCopy(RequestDelivery copy, KeyedRequests.Verdict verdict);
}
