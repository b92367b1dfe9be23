package dev.muster.crdt.causal;

import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * What one replicated value is found by. The type is part of it, so two nodes that give one name two types at the same time
 * disagree about nothing: both values exist everywhere.
 *
 * <p>The values in a map are keys of their own, whose names start with that of the map. So they lie side by side in its shard.
 *
 * @param name not empty; the names of a map and of a value in it are divided by {@link #DIVIDER}
 * @param type decides how its writes are read
 */
public record Key(String name, Type type) implements Comparable<Key> {
    /** Number of shards the keys are hashed into. */
    public static final int SHARDS = 256;

    /** Comes before every other character, so that nothing lies between the values of a map. */
    public static final char DIVIDER = '\0';

    private static final Comparator<Key> ORDER = Comparator.comparing(Key::name).thenComparing(Key::type);

    /** The types there are. */
    public enum Type {
        /** A counter. */
        COUNTER(1),
        /** A set. */
        SET(2),
        /** A register. */
        REGISTER(3),
        /** The sessions of a presence topic: a set whose elements end with the replica that wrote them. */
        PRESENCE(4),
        /** A flag in which enabling wins. */
        FLAG(5),
        /** A flag in which disabling wins. */
        DISABLE_WINS_FLAG(6),
        /** A register that keeps all values written at the same time. */
        MULTI_REGISTER(7),
        /** A set in which a removal wins. */
        REMOVE_WINS_SET(8),
        /** A counter that only goes up. */
        GROW_ONLY_COUNTER(9),
        /** A set without removals. */
        GROW_ONLY_SET(10),
        /** A counter that never falls below zero. */
        BOUNDED_COUNTER(11),
        /** A map; nothing is written to it but to the values in it. */
        MAP(12);

        private final int number;

        Type(int number) {
            this.number = number;
        }

        /** Whether a write can be replaced by its own replica only, so that somebody has to take it over when that is gone. */
        public boolean isOwned() {
            return this == PRESENCE || isCounter() || this == BOUNDED_COUNTER;
        }

        /** Whether its writes are those of a {@code PNCounter}. */
        public boolean isCounter() {
            return this == COUNTER || this == GROW_ONLY_COUNTER;
        }

        /** The number it has on the wire, the same in every release. */
        public int number() {
            return number;
        }
    }

    /** Checks that there is a name. */
    public Key {
        if (name.isEmpty()) {
            throw new IllegalArgumentException("A key's name must not be empty");
        }
    }

    /** A value in the map with this key. */
    public Key in(String field, Type fieldType) {
        return new Key(name + DIVIDER + field, fieldType);
    }

    /** The map that this is a value of; null if it is in none. */
    public @Nullable Key map() {
        int end = name.lastIndexOf(DIVIDER);
        return end < 0 ? null : new Key(name.substring(0, end), Type.MAP);
    }

    /** The last part of the name: what it is called in its map. */
    public String field() {
        return name.substring(name.lastIndexOf(DIVIDER) + 1);
    }

    /** The shard it belongs to, from 0; the same on every node, in every release, and for all types and values of one name. */
    public int shard() {
        int end = name.indexOf(DIVIDER);
        String topLevelName = end < 0 ? name : name.substring(0, end);
        return (int) Fingerprint.of(topLevelName.getBytes(StandardCharsets.UTF_8)) & (SHARDS - 1);
    }

    @Override
    public int compareTo(Key other) {
        return ORDER.compare(this, other);
    }
}
