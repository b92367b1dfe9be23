package dev.muster.runtime.view;

import dev.muster.runtime.View;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestRejected;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Which rows of a view a query may read. It has no effect on the stored rows. Immutable. */
public final class ViewAccess<R> {
    /** Null if all rows may be read. */
    private final @Nullable RowField<R> field;

    private final String contextKey;

    private ViewAccess(@Nullable RowField<R> field, String contextKey) {
        this.field = field;
        this.contextKey = contextKey;
    }

    public static <R> ViewAccess<R> unrestricted() {
        return new ViewAccess<>(null, "");
    }

    public static <R> ViewAccess<R> restrictedTo(
            ViewDefinition<R> view, View.Field<R, String> field, String contextKey) {
        return new ViewAccess<>(RowField.of(view.rowClass(), field), RequestContext.requireValidKey(contextKey));
    }

    /**
     * Returns the filters of a query, narrowed to the rows of its caller.
     *
     * @throws RequestRejected if the context does not identify them
     */
    Map<String, FieldFilter> narrow(String view, Map<String, FieldFilter> filters, Supplier<RequestContext> context) {
        RowField<R> owner = field;
        if (owner == null) {
            return filters;
        }
        String value = context.get()
                .get(contextKey)
                .orElseThrow(() -> RequestRejected.withCode(
                        "forbidden",
                        "A query of the view [" + view + "] needs a request context with [" + contextKey + "]."));
        Map<String, FieldFilter> narrowed = new LinkedHashMap<>(filters);
        narrowed.put(
                owner.name(),
                filters.getOrDefault(owner.name(), FieldFilter.ANY).withValues(List.of(owner.encode(value)), true));
        return narrowed;
    }
}
