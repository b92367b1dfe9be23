package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.sharding.UnserializableMessage;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The components of a stored state that another release wrote and this release does not have. During a rollout, they
 * are merged into each state that this node stores in its place, so that the other release does not lose them.
 * Immutable.
 */
public final class PreservedComponents {
    /** The instance for a state without unknown components. */
    public static final PreservedComponents NONE = new PreservedComponents(Collections.emptyMap(), null);

    private final Map<String, JsonNode> components;
    /**
     * Describes an unknown component that is nested inside a known one; null if there is none. It cannot be preserved,
     * because there is no way to match it to a place in the new value.
     */
    private final @Nullable String nestedUnknown;

    private PreservedComponents(Map<String, JsonNode> components, @Nullable String nestedUnknown) {
        this.components = components;
        this.nestedUnknown = nestedUnknown;
    }

    /** Extracts the components of a stored state that {@code type} does not declare. */
    static PreservedComponents extract(JavaType type, EncodedValue stored) {
        if (!Component.isRecordLike(type.getRawClass())
                || !(WireCodec.readTree(stored.cbor().bytes()) instanceof ObjectNode state)) {
            return new PreservedComponents(Collections.emptyMap(), findNestedUnknown(type, stored.cbor()));
        }
        Set<String> known = new TreeSet<>();
        for (Component component : Component.listOf(type.getRawClass())) {
            known.add(WireNames.nameOf(component));
        }
        Map<String, JsonNode> unknown = new LinkedHashMap<>();
        state.properties().forEach(field -> {
            if (!known.contains(field.getKey())) {
                unknown.put(field.getKey(), field.getValue());
            }
        });
        state.remove(unknown.keySet());
        return new PreservedComponents(unknown, findNestedUnknown(type, WireCodec.encodeTree(state)));
    }

    private static @Nullable String findNestedUnknown(JavaType type, Cbor state) {
        try {
            new TypeCodec(type, "the state").decodeStrict(state);
            return null;
        } catch (ReleaseMismatchException unknown) {
            return unknown.getMessage();
        } catch (UnserializableMessage unreadable) {
            return null; // the entity reports this when it decodes the state
        }
    }

    /**
     * Returns the new state with the preserved components added.
     *
     * @throws ReleaseMismatchException if storing the state would lose an unknown nested component
     */
    public EncodedValue mergeInto(EncodedValue newState) {
        if (nestedUnknown != null) {
            throw new ReleaseMismatchException("another release has stored what this one would lose: " + nestedUnknown);
        }
        if (components.isEmpty() || !(WireCodec.readTree(newState.cbor().bytes()) instanceof ObjectNode state)) {
            return newState;
        }
        components.forEach(state::putIfAbsent);
        return new EncodedValue(newState.name(), WireCodec.encodeTree(state));
    }
}
