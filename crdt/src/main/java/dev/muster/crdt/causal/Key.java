package dev.muster.crdt.causal;

import dev.muster.membership.marker.Internal;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a replicated value by name and type. Because the type is part of the key, two nodes that concurrently use
 * one name for different types do not conflict: both values exist on every node.
 *
 * <p>Each value in a map has its own key, whose name starts with the map's name. A map's values are therefore adjacent,
 * and in the same shard.
 *
 * @param name a non-empty name; for a value in a map, the map's name and the field name separated by {@link #DIVIDER}
 * @param type the CRDT type, which determines how the key's writes are interpreted
 */
public record Key(String name, Type type) implements Comparable<Key> {
    /** The number of shards into which keys are hashed. */
    public static final int SHARDS = 256;

    /**
     * The separator between a map's name and a field name. It sorts before every other character, so no other key can
     * lie between the values of a map.
     */
    public static final char DIVIDER = '\0';

    private static final Comparator<Key> ORDER = Comparator.comparing(Key::name).thenComparing(Key::type);

    /** The CRDT types. */
    public enum Type {
        /** A counter that supports increments, decrements and resets. */
        COUNTER(1),
        /** An add-wins set. */
        SET(2),
        /** A last-writer-wins register. */
        REGISTER(3),
        /**
         * The sessions of a presence topic: a set whose elements are removed when the replica that wrote them departs.
         */
        PRESENCE(4),
        /** An enable-wins flag. */
        FLAG(5),
        /** A disable-wins flag. */
        DISABLE_WINS_FLAG(6),
        /** A multi-value register, which keeps all concurrently written values. */
        MULTI_REGISTER(7),
        /** A remove-wins set. */
        REMOVE_WINS_SET(8),
        /** A counter that only increases. */
        GROW_ONLY_COUNTER(9),
        /** A set that does not support removing elements. */
        GROW_ONLY_SET(10),
        /** A counter that never falls below zero. */
        BOUNDED_COUNTER(11),
        /** A map. Its key has no writes of its own; only the keys nested under it do. */
        MAP(12);

        private final int number;

        Type(int number) {
            this.number = number;
        }

        /**
         * Returns whether writes of this type are owned by their replica: only that replica updates them, so another
         * one must take them over after it departs.
         */
        @Internal
        public boolean isOwned() {
            return this == PRESENCE || isCounter() || this == BOUNDED_COUNTER;
        }

        /** Returns whether writes of this type use the format of {@code PNCounter}. */
        @Internal
        public boolean isCounter() {
            return this == COUNTER || this == GROW_ONLY_COUNTER;
        }

        /** Returns the number that identifies this type on the wire. It is the same in every release. */
        @Internal
        public int number() {
            return number;
        }
    }

    /**
     * Validates the name.
     *
     * @throws IllegalArgumentException if it is empty
     */
    public Key {
        if (name.isEmpty()) {
            throw new IllegalArgumentException("A key's name must not be empty");
        }
    }

    /** Returns the key of a field in the map that this key identifies. */
    public Key in(String field, Type fieldType) {
        return new Key(name + DIVIDER + field, fieldType);
    }

    /** Returns the key of the enclosing map, or null for a top-level key. */
    @Internal
    public @Nullable Key map() {
        int end = name.lastIndexOf(DIVIDER);
        return end < 0 ? null : new Key(name.substring(0, end), Type.MAP);
    }

    /** Returns the field name within the enclosing map, or the whole name for a top-level key. */
    @Internal
    public String field() {
        return name.substring(name.lastIndexOf(DIVIDER) + 1);
    }

    /**
     * Returns the key's shard number, from 0 to {@link #SHARDS} - 1. It depends only on the top-level name, and is the
     * same on every node and in every release.
     */
    @Internal
    public int shard() {
        return (int) Fingerprint.of(topLevelName().getBytes(StandardCharsets.UTF_8)) & (SHARDS - 1);
    }

    @Override
    public int compareTo(Key other) {
        return ORDER.compare(this, other);
    }

    /** Returns the name of the outermost map, or the whole name for a top-level key. */
    @Internal
    public String topLevelName() {
        int end = name.indexOf(DIVIDER);
        return end < 0 ? name : name.substring(0, end);
    }
}
