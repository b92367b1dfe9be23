package dev.muster.entities.entity;

import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.keyed.UnstoredReplies;

/** A copy of a request whose reply an earlier instance has given, but not stored. */
public record ResumedRequest(RequestDelivery delivery, UnstoredReplies.Entry reply) {}
