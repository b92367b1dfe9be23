package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.sharding.Conversion;
import dev.muster.sharding.UnserializableMessage;
import java.lang.invoke.MethodType;
import java.time.Instant;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the functions of an application's conversion, which may throw anything, return null or lose data.
 *
 * @param actualType the declared class or a subclass of it, which a decoded value must have
 */
record DeclaredConverter<T, S>(Conversion.Mapped<T, S> declaration, Class<?> actualType) implements Converter {
    @Override
    public JavaType supportedType(JavaType declared) {
        Class<?> supported =
                MethodType.methodType(declaration.supportedType()).wrap().returnType();
        JavaType[] arguments = declared.findTypeParameters(declaration.type());
        return arguments.length == 0
                ? WireCodec.typeFactory().constructType(supported)
                : WireCodec.typeFactory().constructParametricType(supported, arguments);
    }

    @Override
    public Object toSupported(Object value) {
        return call(() -> declaration.toSupported().apply(declaration.type().cast(value)));
    }

    @Override
    public Object fromSupported(Object supported) {
        T value = convertBack(supported);
        if (!actualType.isInstance(value)) {
            throw new UnserializableMessage(
                    label() + " returned a " + value.getClass().getName() + " for a " + actualType.getName()
                            + "; declare the component as " + declaration.type().getSimpleName());
        }
        return value;
    }

    /** A request is checked too, because its handler would otherwise store a value that has already lost data. */
    @Override
    public Object toSupportedWhole(Object value) {
        Object supported = toSupported(value);
        if (!isSame(value, convertBack(supported))) {
            throw new UnserializableMessage(
                    label() + " loses data: a " + value.getClass().getName()
                            + " differs after it is converted to "
                            + declaration.supportedType().getSimpleName()
                            + " and back. "
                            + (DateConverter.appliesTo(value.getClass()) && declaration.supportedType() == Instant.class
                                    ? "Remove the conversion, because Muster stores a Date as an Instant without one"
                                    : "Convert all of its state, or use withEquality(...) if only a cache differs"));
        }
        return supported;
    }

    boolean isSame(Object first, Object second) {
        BiPredicate<T, T> equality = declaration.equality();
        return call(() -> equality == null
                ? FieldComparison.isSame(first, second)
                : equality.test(
                        declaration.type().cast(first), declaration.type().cast(second)));
    }

    @SuppressWarnings("unchecked") // The value was decoded as the supported type, or converted to it.
    private T convertBack(Object supported) {
        return call(() -> declaration.fromSupported().apply((S) supported));
    }

    private <R> R call(Supplier<@Nullable R> function) {
        R result;
        try {
            result = function.get();
        } catch (OutOfMemoryError notTheConversionsFault) {
            throw notTheConversionsFault;
        } catch (Throwable thrown) {
            throw new UnserializableMessage(label() + " threw " + thrown, thrown);
        }
        if (result == null) {
            throw new UnserializableMessage(label() + " returned null");
        }
        return result;
    }

    private String label() {
        return "the conversion of " + WireNames.displayName(declaration.type());
    }
}
