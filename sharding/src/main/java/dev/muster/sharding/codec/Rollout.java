package dev.muster.sharding.codec;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.sharding.schema.Forms;
import dev.muster.sharding.schema.Reading;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Whether another release of the application serves an entity type beside this one. While it does, whatever is stored must be readable by both.
 * Thread safe.
 */
public final class Rollout {
    private static final State NONE = new State(null, false);

    private volatile State state = NONE;
    private volatile List<OtherRelease> others = List.of();

    private record State(@Nullable Forms reader, boolean isUnderWay) {}

    /** Whether members of both releases serve, or may come back. Then nothing is deleted that the other one needs. */
    public boolean isUnderWay() {
        return state.isUnderWay();
    }

    /** The protocol that must be able to read what this node stores; null if its own will do. */
    public @Nullable Forms reader() {
        return state.reader();
    }

    /**
     * An event as it is stored.
     *
     * @throws NotYet when the other release could not read it
     */
    public Encoded event(TypeProtocol protocol, Object event) {
        Encoded encoded = protocol.event(event);
        Forms reader = state.reader();
        return reader == null
                ? encoded
                : readable(encoded, new Reading(reader)::unknownInEvent, () -> protocol.earlierEvent(event));
    }

    /**
     * What the events will say when they are read again, as some are stored in an earlier form.
     *
     * @throws NotYet when the other release could not read them
     */
    public List<Object> asRead(TypeProtocol protocol, List<Object> events) {
        return state.reader() == null
                ? events
                : events.stream()
                        .map(event -> protocol.event(event(protocol, event)))
                        .toList();
    }

    /** The same for the state of a durable entity. */
    public Object stateAsRead(TypeProtocol protocol, Object value) {
        return state.reader() == null ? value : protocol.state(state(protocol, value));
    }

    /**
     * The state of a durable entity as it is stored.
     *
     * @throws NotYet when the other release could not read it
     */
    public Encoded state(TypeProtocol protocol, Object value) {
        Encoded encoded = protocol.state(value);
        Forms reader = state.reader();
        return reader == null
                ? encoded
                : readable(encoded, new Reading(reader)::unknownInState, () -> protocol.earlierState(value));
    }

    /** Whether stored requests and replies have to be checked against another release. */
    public boolean hasOtherReleases() {
        return !others.isEmpty();
    }

    /**
     * Chooses the form in which a request to this type is stored: the earlier one, if it has a downcast and another release cannot read the
     * present one. Whether the result can be stored is decided by {@link #requireReadableRequest}, after the handler has returned.
     */
    public Encoded request(TypeProtocol protocol, Object request, Encoded present) {
        if (others.isEmpty()
                || unknownInRequest(protocol.name(), protocol.name(), present).isEmpty()) {
            return present;
        }
        Encoded earlier = protocol.earlierRequest(request);
        return earlier == null ? present : earlier;
    }

    /**
     * Checks a message or reminder that an entity of the type {@code sender} is about to store.
     *
     * @throws NotYet when another release could not deliver it
     */
    public void requireReadableRequest(String sender, String receiver, Encoded request) {
        unknownInRequest(sender, receiver, request).ifPresent(unknown -> {
            throw notYet(unknown);
        });
    }

    /**
     * Checks the reply to a message or to a request with an idempotency key, which an entity of this type is about to store.
     *
     * @throws NotYet when another release could not decode it
     */
    public void requireReadableReply(TypeProtocol protocol, Class<?> request, Cbor reply) {
        for (OtherRelease other : others) {
            for (String name : protocol.requestNames(request)) {
                other.unknownInReply(protocol.name(), name, reply).ifPresent(unknown -> {
                    throw notYet(unknown);
                });
            }
        }
    }

    /** Sets the releases that have to read the requests and replies that are stored from now on. */
    public void setOtherReleases(List<OtherRelease> releases) {
        others = List.copyOf(releases);
    }

    private Optional<String> unknownInRequest(String sender, String receiver, Encoded request) {
        return others.stream()
                .flatMap(other -> other.unknownInRequest(sender, receiver, request).stream())
                .findFirst();
    }

    private static Encoded readable(
            Encoded present,
            BiFunction<String, JsonNode, Optional<String>> unknown,
            Supplier<@Nullable Encoded> downcast) {
        Optional<String> first = unknownIn(present, unknown);
        if (first.isEmpty()) {
            return present;
        }
        Encoded earlier = downcast.get();
        if (earlier == null) {
            throw notYet(first.get());
        }
        unknownIn(earlier, unknown).ifPresent(still -> {
            throw notYet(still);
        });
        return earlier;
    }

    private static Optional<String> unknownIn(Encoded encoded, BiFunction<String, JsonNode, Optional<String>> unknown) {
        return unknown.apply(encoded.name(), WireCodec.tree(encoded.cbor().bytes()));
    }

    private static NotYet notYet(String unknown) {
        return new NotYet("members of another release serve, too, and cannot read " + unknown);
    }

    /**
     * What holds from now on.
     *
     * @param reader the protocol that must be able to read what is stored; null for this node's own
     */
    public void set(@Nullable Forms reader, boolean isUnderWay) {
        state = new State(reader, isUnderWay || reader != null);
    }
}
