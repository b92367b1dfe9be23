package dev.muster.runtime.view;

import dev.muster.runtime.View;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/** A field that is given by its name instead of a method reference. */
public record NamedField<R, V extends @Nullable Object>(String name) implements View.Field<R, V> {
    @Override
    @SuppressWarnings("unchecked") // The caller has chosen the type.
    public V valueOf(R row) {
        Method accessor = RowField.findAccessor(row.getClass(), name);
        try {
            accessor.setAccessible(true);
            return (V) accessor.invoke(row);
        } catch (ReflectiveOperationException failed) {
            throw new IllegalStateException(
                    "Failed to read the field [" + name + "]: "
                            + (failed.getCause() == null ? failed : failed.getCause()),
                    failed);
        }
    }
}
