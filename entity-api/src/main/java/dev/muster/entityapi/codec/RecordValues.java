package dev.muster.entityapi.codec;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the components of records, Kotlin data classes and beans. */
public final class RecordValues {
    private RecordValues() {}

    public static boolean isRecordLike(Object value) {
        return Component.isRecordLike(value.getClass());
    }

    /** Returns the value of the supported type that a value is encoded as, or null if it has no conversion. */
    public static @Nullable Object findConverted(Object value) {
        Converter converter = Converters.findForValue(value);
        return converter == null ? null : converter.toCanonical(value);
    }

    /** Returns the values in the order of their declaration. Runs the accessors, which are user code. */
    public static List<@Nullable Object> of(Object record) {
        List<@Nullable Object> values = new ArrayList<>();
        Component.listOf(record.getClass()).forEach(component -> values.add(component.readValue(record)));
        return values;
    }
}
