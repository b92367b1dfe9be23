package dev.muster.sharding.codec;

import dev.muster.sharding.schema.Comparison;
import dev.muster.sharding.schema.Forms;
import dev.muster.sharding.schema.Reading;
import java.util.Map;
import java.util.Optional;

/**
 * A release that serves beside this one, or that may come back, and so has to read the requests and replies that this node stores.
 *
 * <p>Most requests are the same in both releases, which the protocols alone show. A value is inspected only where they differ, so a request
 * with a new component can be stored as long as that component is empty.
 *
 * @param own the stored entity types of this release, by name
 * @param theirs the stored entity types of the other release, by name
 */
public record OtherRelease(Map<String, Forms> own, Map<String, Forms> theirs) {
    public OtherRelease {
        own = Map.copyOf(own);
        theirs = Map.copyOf(theirs);
    }

    /**
     * What keeps the other release from delivering a message or reminder; empty if it can deliver it.
     *
     * @param sender the type of the entity that stores the request
     */
    Optional<String> unknownInRequest(String sender, String receiver, Encoded request) {
        Forms reader = theirs.get(receiver);
        if (reader == null) {
            // If it hosts neither type, it never sees the request.
            return theirs.containsKey(sender)
                    ? Optional.of("a message to the entity type " + receiver)
                    : Optional.empty();
        }
        return comparison(reader).readsEveryRequest(request.name())
                ? Optional.empty()
                : new Reading(reader)
                        .unknownInRequest(
                                request.name(), WireCodec.tree(request.cbor().bytes()));
    }

    /** The part of a stored reply that the other release cannot decode; empty if there is none. */
    Optional<String> unknownInReply(String type, String requestName, Cbor reply) {
        Forms reader = theirs.get(type);
        return reader == null || comparison(reader).readsEveryReply(requestName)
                ? Optional.empty()
                : new Reading(reader).unknownInReply(requestName, WireCodec.tree(reply.bytes()));
    }

    private Comparison comparison(Forms reader) {
        return new Comparison(own.getOrDefault(reader.owner(), Forms.none(reader.owner())), reader, name -> true);
    }
}
