package dev.muster.entityapi.protocol;

import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.InitialNotes;
import dev.muster.entityapi.codec.TextValueCodecs;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.entityapi.schema.ReadabilityChecker;
import dev.muster.entityapi.schema.SchemaComparison;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Another release that is running in the cluster or may be rolled back to, and so must be able to read the requests and
 * replies that this node stores.
 *
 * <p>Most requests are identical in both releases, which a comparison of the schemas shows. A value is inspected only
 * if the schemas differ, so a request with a new component can be stored as long as that component is empty.
 *
 * @param localProtocols this release's entity types, by name
 * @param otherSchemas the schemas of the other release's persistent entity types, by name
 */
public record OtherRelease(Map<String, TypeProtocol> localProtocols, Map<String, EntitySchema> otherSchemas) {
    public OtherRelease {
        localProtocols = Map.copyOf(localProtocols);
        otherSchemas = Map.copyOf(otherSchemas);
    }

    /**
     * Describes what would prevent the other release from delivering a message or reminder; empty if it can deliver it.
     *
     * @param senderType the type of the entity that stores the request
     */
    public Optional<String> findUnreadableInRequest(String senderType, String receiverType, EncodedValue request) {
        EntitySchema reader = otherSchemas.get(receiverType);
        if (reader == null) {
            // If the other release hosts neither type, it never reads the request.
            return otherSchemas.containsKey(senderType)
                    ? Optional.of("a message to the entity type " + receiverType)
                    : Optional.empty();
        }
        TypeProtocol receiver = localProtocols.get(receiverType);
        return compareWith(reader).canReadEveryRequestValue(request.name())
                ? Optional.empty()
                : new ReadabilityChecker(reader)
                        .withTextCheck(TextValueCodecs::isValidText)
                        .findUnreadableInRequest(
                                request.name(),
                                WireCodec.readTree(request.cbor().bytes()),
                                receiver == null ? Set.of() : receiver.findMarkedComponents(request));
    }

    /** Describes the part of a stored reply that the other release cannot decode; empty if there is none. */
    Optional<String> findUnreadableInReply(String entityType, String requestName, Cbor reply) {
        EntitySchema reader = otherSchemas.get(entityType);
        return reader == null || compareWith(reader).canReadEveryReplyValue(requestName)
                ? Optional.empty()
                : new ReadabilityChecker(reader)
                        .withTextCheck(TextValueCodecs::isValidText)
                        .findUnreadableInReply(requestName, InitialNotes.readTree(reply.bytes()));
    }

    private SchemaComparison compareWith(EntitySchema reader) {
        return new SchemaComparison(localSchemaOf(reader.typeName()), reader, name -> true);
    }

    private EntitySchema localSchemaOf(String typeName) {
        TypeProtocol protocol = localProtocols.get(typeName);
        return protocol == null ? EntitySchema.empty(typeName) : protocol.schema();
    }
}
