package dev.muster.sharding.codec;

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
 * Components of a stored state that another release knows and this one does not. While both serve, they go back into each state that this node stores
 * in its place; otherwise the other release would find them gone. Immutable.
 */
public final class PreservedComponents {
    /** Of a state that this release knows as a whole. */
    public static final PreservedComponents NONE = new PreservedComponents(Collections.emptyMap(), null);

    private final Map<String, JsonNode> components;
    /** What is unknown within a component: it has no place in another value of that. */
    private final @Nullable String nestedUnknown;

    private PreservedComponents(Map<String, JsonNode> components, @Nullable String nestedUnknown) {
        this.components = components;
        this.nestedUnknown = nestedUnknown;
    }

    /** Those of a state that is to be read as {@code type}. */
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
            return null; // which the entity finds out itself
        }
    }

    /**
     * The state that is to be stored, with them.
     *
     * @throws ReleaseMismatchException when something would be lost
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
