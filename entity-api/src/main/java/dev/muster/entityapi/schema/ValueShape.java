package dev.muster.entityapi.schema;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The structure of a serializable type, as a graph that validators and schema generators can walk without reflection.
 * Only a {@link Struct} or a {@link Union} can contain itself. Shapes are not modified once they have been built.
 */
public sealed interface ValueShape {
    /** A type with no parts. */
    enum Scalar implements ValueShape {
        VOID,
        BOOLEAN,
        BYTE,
        SHORT,
        INT,
        LONG,
        BIG_INTEGER,
        FLOAT,
        DOUBLE,
        BIG_DECIMAL,
        CHARACTER,
        STRING,
        UUID,
        BYTES,
        /** Any JSON value, which is encoded as its text. */
        JSON
    }

    /**
     * A JDK value type that is encoded as its standard text, such as {@code Instant}.
     *
     * @param parser returns the value of a text, or an empty value if the text is not valid
     */
    record Text(Class<?> type, Function<String, Optional<Object>> parser) implements ValueShape {}

    /** An enum, with the names of its constants. */
    record Enumeration(String name, Class<?> type, List<String> constants) implements ValueShape {}

    /** An {@code Optional}, or a type that is declared nullable. */
    record OrNull(ValueShape value) implements ValueShape {}

    /** An array or a collection. */
    record Sequence(ValueShape element, boolean isSet) implements ValueShape {}

    /** A map. Its key is a string, an integer, a UUID, an enum or a {@link Text}. */
    record Dictionary(ValueShape key, ValueShape value, Predicate<String> admitsKey) implements ValueShape {
        public Dictionary(ValueShape key, ValueShape value) {
            this(key, value, any -> true);
        }
    }

    /**
     * A component of a record.
     *
     * @param hasDefault whether it is a property of a Kotlin class or a bean, and has a default value
     */
    record Property(ValueShape shape, boolean hasDefault) {
        /** Returns whether omitting the property is the same as setting it to null. */
        public boolean isNullByDefault() {
            return !hasDefault && (shape instanceof OrNull || shape == Scalar.VOID);
        }

        public boolean isRequired() {
            return !hasDefault && !isNullByDefault();
        }
    }

    /** A record, or a Kotlin data class or object. It is compared by identity, because it may contain itself. */
    final class Struct implements ValueShape {
        /** The name of the record that stands for an entry of a map whose keys have no text form. */
        public static final String MAP_ENTRY = "Map.Entry";

        /** The component of that record that contains the key. */
        public static final String MAP_KEY = "key";

        private final String name;
        private final String javaType;
        private final Class<?> type;
        private final Map<String, Property> properties;
        private final Map<String, Property> hidden;

        /** Creates a view of the maps, which the builder fills afterward. */
        public Struct(
                String name,
                String javaType,
                Class<?> type,
                Map<String, Property> properties,
                Map<String, Property> hidden) {
            this.name = name;
            this.javaType = javaType;
            this.properties = Collections.unmodifiableMap(properties);
            this.type = type;
            this.hidden = Collections.unmodifiableMap(hidden);
        }

        public Class<?> type() {
            return type;
        }

        /** Returns the stored components that are not part of this JSON shape. */
        public Map<String, Property> hidden() {
            return hidden;
        }

        /** Returns the wire name, which other types may share. */
        public String name() {
            return name;
        }

        /** Returns the full name of the class with its type arguments, which identifies this shape. */
        public String javaType() {
            return javaType;
        }

        /** Returns the components by wire name, in declaration order. */
        public Map<String, Property> properties() {
            return properties;
        }
    }

    /** A sealed type. It is compared by identity, because it may contain itself. */
    final class Union implements ValueShape {
        /** The property that contains the name of the variant. */
        public static final String TYPE_PROPERTY = "@type";

        /** The JSON property that contains the constant if the variant is an enum. */
        public static final String ENUM_PROPERTY = "value";

        private final String name;
        private final String javaType;
        private final Map<String, ValueShape> variants;

        /** Creates a view of {@code variants}, which the builder fills afterward. */
        public Union(String name, String javaType, Map<String, ValueShape> variants) {
            this.name = name;
            this.javaType = javaType;
            this.variants = Collections.unmodifiableMap(variants);
        }

        /** Returns the wire name, which other types may share. */
        public String name() {
            return name;
        }

        /** Returns the full name of the class with its type arguments, which identifies this shape. */
        public String javaType() {
            return javaType;
        }

        /** Returns the subtypes by wire name. Each is a {@link Struct} or an {@link Enumeration}. */
        public Map<String, ValueShape> variants() {
            return variants;
        }
    }
}
