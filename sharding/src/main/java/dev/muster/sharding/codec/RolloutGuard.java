package dev.muster.sharding.codec;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.sharding.schema.EntitySchema;
import dev.muster.sharding.schema.ReadabilityChecker;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ensures that the data that one entity type stores during a rolling release can be read by both releases. A value that
 * the other release cannot read is downcast if possible, and rejected with {@link ReleaseMismatchException} otherwise.
 * Thread safe.
 */
public final class RolloutGuard {
    private static final State NO_ROLLOUT = new State(null, false);

    private volatile State state = NO_ROLLOUT;
    private volatile List<OtherRelease> otherReleases = List.of();

    private record State(@Nullable EntitySchema readerSchema, boolean isInProgress) {}

    /**
     * Returns whether another release is running or may come back. While that is the case, data that the other release
     * needs is not deleted.
     */
    public boolean isInProgress() {
        return state.isInProgress();
    }

    /**
     * Returns the schema that must be able to read what this node stores, or null if that is this release's own schema.
     */
    public @Nullable EntitySchema readerSchema() {
        return state.readerSchema();
    }

    /**
     * Encodes an event for storage, and downcasts it if the other release requires that.
     *
     * @throws ReleaseMismatchException if the other release could not read it
     */
    public EncodedValue encodeEvent(TypeProtocol protocol, Object event) {
        EncodedValue encoded = protocol.encodeEvent(event);
        EntitySchema readerSchema = state.readerSchema();
        return readerSchema == null
                ? encoded
                : chooseReadableEncoding(
                        encoded,
                        new ReadabilityChecker(readerSchema)::findUnreadableInEvent,
                        () -> protocol.encodeDowncastEvent(event));
    }

    /**
     * Returns the events as recovery will read them. They can differ from the originals if they are downcast for
     * storage.
     *
     * @throws ReleaseMismatchException if the other release could not read them
     */
    public List<Object> roundTripEvents(TypeProtocol protocol, List<Object> events) {
        return state.readerSchema() == null
                ? events
                : events.stream()
                        .map(event -> protocol.decodeEvent(encodeEvent(protocol, event)))
                        .toList();
    }

    /**
     * Returns the state of a durable entity as recovery will read it. It can differ from the original if it is downcast
     * for storage.
     */
    public Object roundTripState(TypeProtocol protocol, Object value) {
        return state.readerSchema() == null ? value : protocol.decodeState(encodeState(protocol, value));
    }

    /**
     * Encodes the state of a durable entity for storage, and downcasts it if the other release requires that.
     *
     * @throws ReleaseMismatchException if the other release could not read it
     */
    public EncodedValue encodeState(TypeProtocol protocol, Object value) {
        EncodedValue encoded = protocol.encodeState(value);
        EntitySchema readerSchema = state.readerSchema();
        return readerSchema == null
                ? encoded
                : chooseReadableEncoding(
                        encoded,
                        new ReadabilityChecker(readerSchema)::findUnreadableInState,
                        () -> protocol.encodeDowncastState(value));
    }

    /** Returns whether stored requests and replies must be checked against another release. */
    public boolean hasOtherReleases() {
        return !otherReleases.isEmpty();
    }

    /**
     * Chooses the version in which a request to this entity type is stored. That is the legacy version if the request
     * has a downcast and another release cannot read the current version. {@link #requireReadableRequest} decides
     * later, after the handler has returned, whether the result can be stored.
     */
    public EncodedValue chooseRequestEncoding(TypeProtocol protocol, Object request, EncodedValue current) {
        if (otherReleases.isEmpty()
                || findUnreadableInRequest(protocol.name(), protocol.name(), current)
                        .isEmpty()) {
            return current;
        }
        EncodedValue legacy = protocol.encodeDowncastRequest(request);
        return legacy == null ? current : legacy;
    }

    /**
     * Checks a message or reminder that an entity of type {@code senderType} is about to store.
     *
     * @throws ReleaseMismatchException if another release could not deliver it
     */
    public void requireReadableRequest(String senderType, String receiverType, EncodedValue request) {
        findUnreadableInRequest(senderType, receiverType, request).ifPresent(unreadable -> {
            throw newMismatch(unreadable);
        });
    }

    /**
     * Checks a reply that an entity of this type is about to store, for a message or for a request with an idempotency
     * key.
     *
     * @throws ReleaseMismatchException if another release could not decode it
     */
    public void requireReadableReply(TypeProtocol protocol, Class<?> request, Cbor reply) {
        for (OtherRelease other : otherReleases) {
            for (String name : protocol.requestWireNames(request)) {
                other.findUnreadableInReply(protocol.name(), name, reply).ifPresent(unreadable -> {
                    throw newMismatch(unreadable);
                });
            }
        }
    }

    /** Returns whether {@link #requireReadableReply} can fail for some reply to a request. */
    public boolean mayRefuseReply(TypeProtocol protocol, Class<?> request) {
        for (OtherRelease other : otherReleases) {
            for (String name : protocol.requestWireNames(request)) {
                if (!other.canReadEveryReply(protocol.name(), name)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Sets the releases that must be able to read the requests and replies that are stored from now on. */
    public void setOtherReleases(List<OtherRelease> releases) {
        otherReleases = List.copyOf(releases);
    }

    private Optional<String> findUnreadableInRequest(String senderType, String receiverType, EncodedValue request) {
        return otherReleases.stream()
                .flatMap(other -> other.findUnreadableInRequest(senderType, receiverType, request).stream())
                .findFirst();
    }

    private static EncodedValue chooseReadableEncoding(
            EncodedValue current,
            BiFunction<String, JsonNode, Optional<String>> unreadable,
            Supplier<@Nullable EncodedValue> downcast) {
        Optional<String> unreadableInCurrent = findUnreadable(current, unreadable);
        if (unreadableInCurrent.isEmpty()) {
            return current;
        }
        EncodedValue legacy = downcast.get();
        if (legacy == null) {
            throw newMismatch(unreadableInCurrent.get());
        }
        findUnreadable(legacy, unreadable).ifPresent(unreadableInLegacy -> {
            throw newMismatch(unreadableInLegacy);
        });
        return legacy;
    }

    private static Optional<String> findUnreadable(
            EncodedValue encoded, BiFunction<String, JsonNode, Optional<String>> unreadable) {
        return unreadable.apply(
                encoded.name(), WireCodec.readTree(encoded.cbor().bytes()));
    }

    private static ReleaseMismatchException newMismatch(String unreadable) {
        return new ReleaseMismatchException("members of another release serve, too, and cannot read " + unreadable);
    }

    /**
     * Updates the rollout state.
     *
     * @param readerSchema the schema that must be able to read stored data; null for this release's own schema
     */
    public void update(@Nullable EntitySchema readerSchema, boolean isInProgress) {
        state = new State(readerSchema, isInProgress || readerSchema != null);
    }
}
