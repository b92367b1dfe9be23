package dev.muster.entityapi.codec;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes values that are certainly within the message size limit, without encoding them. Only parts of unbounded
 * size are counted, which are strings and big numbers. This lets a request to a local entity skip encoding and still
 * obey the same limit as a remote one.
 */
public final class SizeEstimator {
    public static final int NOT_SMALL = -1;

    /** Far enough below the lowest message size limit to leave room for the fixed-size parts. */
    private static final int MAX_SMALL_BYTES = 2048;

    private static final int MAX_BYTES_PER_CHAR = 3;

    /**
     * Values that are nested deeper are encoded to check their depth. The real limit,
     * {@link WireCodec#MAX_NESTING_DEPTH}, is much higher.
     */
    private static final int MAX_DEPTH = 20;

    private static final ClassValue<List<Component>> VARIABLE_SIZE_COMPONENTS = new ClassValue<>() {
        @Override
        protected List<Component> computeValue(Class<?> type) {
            return findVariableSizeComponents(type);
        }
    };

    private SizeEstimator() {}

    /**
     * Returns whether an immutable value is certainly within the size limit. If not, the caller must encode it to find
     * out.
     */
    public static boolean isCertainlySmall(@Nullable Object value) {
        return bytesIfSmall(value) != NOT_SMALL;
    }

    /** Returns a bound on the parts of variable size, or {@link #NOT_SMALL} if the value is not certainly small. */
    public static int bytesIfSmall(@Nullable Object value) {
        try {
            long bytes = estimateBytes(value, 0);
            return bytes <= MAX_SMALL_BYTES ? (int) bytes : NOT_SMALL;
        } catch (IllegalStateException accessorThrew) {
            return NOT_SMALL; // Encoding the value reports the failure.
        }
    }

    private static long estimateBytes(@Nullable Object value, int depth) {
        if (value instanceof String text) {
            return (long) MAX_BYTES_PER_CHAR * text.length();
        } else if (value instanceof BigInteger number) {
            return number.bitLength() / Byte.SIZE;
        } else if (value instanceof BigDecimal number) {
            return number.unscaledValue().bitLength() / Byte.SIZE;
        } else if (value instanceof URI uri) {
            return (long) MAX_BYTES_PER_CHAR * uri.toString().length();
        } else if (value instanceof Locale) {
            return MAX_SMALL_BYTES + 1; // some locales cannot be encoded, so force the check
        } else if (value instanceof Optional<?> optional) {
            return estimateBytes(optional.orElse(null), depth);
        } else if (value == null || value instanceof Number) {
            return 0;
        } else if (value instanceof Record || Component.isRecordLike(value.getClass())) {
            return depth == MAX_DEPTH ? MAX_SMALL_BYTES + 1 : estimateRecordBytes(value, depth + 1);
        } else if (KotlinValueClass.isValueClass(value.getClass())) {
            return estimateBytes(KotlinValueClass.of(value.getClass()).toSupported(value), depth);
        }
        return 0;
    }

    private static long estimateRecordBytes(Object record, int depth) {
        long sum = 0;
        List<Component> components = VARIABLE_SIZE_COMPONENTS.get(record.getClass());
        for (int index = 0; index < components.size(); index++) {
            Object value = components.get(index).readValue(record);
            // A remote receiver would get an empty optional for a null, so a local one must get a copy too.
            boolean isReplaced = value == null
                    && OptionalModule.isOptional(components.get(index).type());
            sum += isReplaced ? MAX_SMALL_BYTES + 1 : estimateBytes(value, depth);
        }
        return sum;
    }

    /** Finds the components that can be large or can contain large values. */
    private static List<Component> findVariableSizeComponents(Class<?> type) {
        List<Component> components = new ArrayList<>();
        for (Component component : Component.listOf(type)) {
            Class<?> part = component.type();
            if (part == String.class
                    || part == Object.class
                    || part == URI.class
                    || part == Locale.class
                    || OptionalModule.isOptional(part)
                    || Number.class.isAssignableFrom(part)
                    || Component.isRecordLike(part)
                    || KotlinValueClass.isValueClass(part)
                    || WireNames.isSealedHierarchy(part)
                    || part.isInterface()) {
                components.add(component);
            }
        }
        return List.copyOf(components);
    }
}
