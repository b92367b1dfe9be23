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
 * Whether another release of the application serves an entity type beside this one. While it does, whatever is stored must be readable by both.
 * Thread safe.
 */
public final class RolloutGuard {
    private static final State NO_ROLLOUT = new State(null, false);

    private volatile State state = NO_ROLLOUT;
    private volatile List<OtherRelease> otherReleases = List.of();

    private record State(@Nullable EntitySchema readerSchema, boolean isInProgress) {}

    /** Whether members of both releases serve, or may come back. Then nothing is deleted that the other one needs. */
    public boolean isInProgress() {
        return state.isInProgress();
    }

    /** The protocol that must be able to read what this node stores; null if its own will do. */
    public @Nullable EntitySchema readerSchema() {
        return state.readerSchema();
    }

    /**
     * An event as it is stored.
     *
     * @throws ReleaseMismatchException when the other release could not read it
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
     * What the events will say when they are read again, as some are stored in an earlier form.
     *
     * @throws ReleaseMismatchException when the other release could not read them
     */
    public List<Object> roundTripEvents(TypeProtocol protocol, List<Object> events) {
        return state.readerSchema() == null
                ? events
                : events.stream()
                        .map(event -> protocol.decodeEvent(encodeEvent(protocol, event)))
                        .toList();
    }

    /** The same for the state of a durable entity. */
    public Object roundTripState(TypeProtocol protocol, Object value) {
        return state.readerSchema() == null ? value : protocol.decodeState(encodeState(protocol, value));
    }

    /**
     * The state of a durable entity as it is stored.
     *
     * @throws ReleaseMismatchException when the other release could not read it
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

    /** Whether stored requests and replies have to be checked against another release. */
    public boolean hasOtherReleases() {
        return !otherReleases.isEmpty();
    }

    /**
     * Chooses the form in which a request to this type is stored: the earlier one, if it has a downcast and another release cannot read the
     * present one. Whether the result can be stored is decided by {@link #requireReadableRequest}, after the handler has returned.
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
     * Checks a message or reminder that an entity of the type {@code senderType} is about to store.
     *
     * @throws ReleaseMismatchException when another release could not deliver it
     */
    public void requireReadableRequest(String senderType, String receiverType, EncodedValue request) {
        findUnreadableInRequest(senderType, receiverType, request).ifPresent(unreadable -> {
            throw newMismatch(unreadable);
        });
    }

    /**
     * Checks the reply to a message or to a request with an idempotency key, which an entity of this type is about to store.
     *
     * @throws ReleaseMismatchException when another release could not decode it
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

    /** Sets the releases that have to read the requests and replies that are stored from now on. */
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
     * What holds from now on.
     *
     * @param readerSchema the protocol that must be able to read what is stored; null for this node's own
     */
    public void update(@Nullable EntitySchema readerSchema, boolean isInProgress) {
        state = new State(readerSchema, isInProgress || readerSchema != null);
    }
}
