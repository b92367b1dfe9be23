package dev.muster.sharding;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Declares how Muster sends and stores an existing class. An application lists its declarations in a
 * {@link ConversionProvider}, and can then use the classes in requests, replies, events, states, plans, view rows and
 * replicated data.
 *
 * <pre>{@code
 * Conversion.of(Money.class, String.class, Money::toString, Money::parse)
 * Conversion.bean(Customer.class)
 * }</pre>
 *
 * <p>Protobuf messages and Jackson's {@code JsonNode} need no declaration.
 */
public sealed interface Conversion {
    /** Returns the existing class. */
    Class<?> type();

    /**
     * Declares that a class and its subclasses are sent and stored as a supported type. The release check and HTTP
     * callers see only the supported type.
     *
     * <p>The functions run on any thread, often several times for one value, so they must be fast, deterministic and
     * free of side effects. They never receive null and must not return it. Muster converts each value back before it
     * sends or stores it, and fails with {@link UnserializableMessage} if a function throws or the result differs.
     *
     * <p>A generic class needs a supported type with as many type parameters, which receives the same type arguments.
     */
    static <T, S> Mapped<T, S> of(
            Class<T> type, Class<S> supportedType, Function<T, S> toSupported, Function<S, T> fromSupported) {
        return new Mapped<>(type, supportedType, toSupported, fromSupported, null);
    }

    /**
     * Declares that a JavaBean or Lombok class is sent and stored like a record with the same properties. Jackson's
     * annotations name the properties, and hide them only from outside callers.
     * {@link WireBean} does the same for a class that you can change.
     */
    static Conversion bean(Class<?> type) {
        return new Bean(type, null);
    }

    /**
     * Is like {@link #bean(Class)}, but asks the given mapper for the properties, their names, and the constructor or
     * builder. The mapper never reads or writes a value, so its serializers and polymorphic typing have no effect.
     */
    static Conversion bean(Class<?> type, ObjectMapper mapper) {
        return new Bean(type, Objects.requireNonNull(mapper, "mapper"));
    }

    /**
     * The result of {@link Conversion#of}.
     *
     * @param equality tests whether a value has survived the conversion; if null, its fields must be the
     *     same as before, or it must be equal if they are not accessible
     */
    record Mapped<T, S>(
            Class<T> type,
            Class<S> supportedType,
            Function<T, S> toSupported,
            Function<S, T> fromSupported,
            @Nullable BiPredicate<T, T> equality)
            implements Conversion {
        /** Rejects null for anything but {@code equality}. */
        public Mapped {
            Objects.requireNonNull(type, "type");
            Objects.requireNonNull(supportedType, "supportedType");
            Objects.requireNonNull(toSupported, "toSupported");
            Objects.requireNonNull(fromSupported, "fromSupported");
        }

        /**
         * Returns a copy that uses the given test to find out whether a value has survived the conversion. A class
         * needs one if it has no {@code equals} and its fields are not accessible, like {@code Pattern}.
         */
        public Mapped<T, S> withEquality(BiPredicate<T, T> isSame) {
            return new Mapped<>(
                    type, supportedType, toSupported, fromSupported, Objects.requireNonNull(isSame, "isSame"));
        }
    }

    /**
     * The result of {@link Conversion#bean}.
     *
     * @param mapper null for a mapper with Jackson's defaults
     */
    record Bean(Class<?> type, @Nullable ObjectMapper mapper) implements Conversion {
        /** Rejects a null type. */
        public Bean {
            Objects.requireNonNull(type, "type");
        }
    }
}
