package dev.muster.runtime.view;

import dev.muster.membership.wire.InvalidInputException;
import dev.muster.runtime.View;
import dev.muster.runtime.ViewPage;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.ViewStatus;
import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.bridge.CommittedStates;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Collects the parts of a query and validates them. Immutable.
 *
 * @param filters by the name of the field
 * @param token empty for the first page
 * @param context null for that of the handler that runs the query
 */
record IndexedQuery<R>(
        LocalView<R> view,
        Map<String, FieldFilter> filters,
        List<String> sortFields,
        boolean isDescending,
        String token,
        List<String> includedIds,
        @Nullable RequestContext context)
        implements ViewQuery<R> {
    private static final int MAX_INCLUDED_ENTITIES = 100;

    static <R> IndexedQuery<R> all(LocalView<R> view) {
        return new IndexedQuery<>(view, Map.of(), List.of(), false, "", List.of(), null);
    }

    @Override
    public <V extends @Nullable Object> Condition<R, V> where(View.Field<R, V> field) {
        return new FieldCondition<>(this, resolve(field));
    }

    @Override
    public ViewQuery<R> ascending(View.Field<R, ?> field) {
        return sortedBy(field, false);
    }

    @Override
    public ViewQuery<R> descending(View.Field<R, ?> field) {
        return sortedBy(field, true);
    }

    private ViewQuery<R> sortedBy(View.Field<R, ?> field, boolean descending) {
        if (!sortFields.isEmpty() && descending != isDescending) {
            throw new IllegalArgumentException("a query must sort all its fields in one direction; to mix them, add a"
                    + " field to the row that holds the negated number");
        }
        return new IndexedQuery<>(
                view, filters, append(sortFields, resolve(field).name()), descending, token, includedIds, context);
    }

    @Override
    public ViewQuery<R> after(@Nullable String newToken) {
        return new IndexedQuery<>(
                view,
                filters,
                sortFields,
                isDescending,
                Objects.requireNonNullElse(newToken, ""),
                includedIds,
                context);
    }

    @Override
    public ViewQuery<R> including(String entityId) {
        if (includedIds.contains(CommittedStates.requireValidId(entityId))) {
            return this;
        }
        if (includedIds.size() == MAX_INCLUDED_ENTITIES) {
            throw new IllegalArgumentException("a query must include at most " + MAX_INCLUDED_ENTITIES + " entities");
        }
        return new IndexedQuery<>(
                view, filters, sortFields, isDescending, token, append(includedIds, entityId), context);
    }

    @Override
    public ViewQuery<R> withContext(RequestContext newContext) {
        Objects.requireNonNull(newContext, "the context must not be null");
        return new IndexedQuery<>(view, filters, sortFields, isDescending, token, includedIds, newContext);
    }

    @Override
    public CompletionStage<ViewPage<R>> page(int size) {
        return view.page(PageRequest.of(plan(), token, size), includedIds);
    }

    @Override
    public CompletionStage<Long> count() {
        return view.count(plan(), includedIds);
    }

    @Override
    public LivePublisher<ViewPage<R>> watch(int size) {
        return view.watch(PageRequest.of(plan(), token, size), includedIds);
    }

    @Override
    public CompletionStage<ViewStatus> status() {
        return view.status();
    }

    /** Leaves out the values, which may be personal data. */
    @Override
    public String toString() {
        return "ViewQuery[" + view.definition().name() + ", where " + filters.keySet() + ", by " + sortFields + "]";
    }

    private QueryPlan plan() {
        ViewAccess<R> access = view.definition().access();
        Map<String, FieldFilter> allowed = access == null
                ? filters
                : access.narrow(
                        view.definition().name(),
                        filters,
                        () -> Objects.requireNonNullElseGet(context, RequestContext::current));
        return QueryPlanner.plan(view.definition(), allowed, sortFields, isDescending, token);
    }

    private RowField<R> resolve(View.Field<R, ?> field) {
        return RowField.of(view.definition().rowClass(), Objects.requireNonNull(field, "the field must not be null"));
    }

    private ViewQuery<R> narrow(String field, UnaryOperator<FieldFilter> condition) {
        Map<String, FieldFilter> narrowed = new LinkedHashMap<>(filters);
        narrowed.put(field, condition.apply(filters.getOrDefault(field, FieldFilter.ANY)));
        return new IndexedQuery<>(view, narrowed, sortFields, isDescending, token, includedIds, context);
    }

    private static List<String> append(List<String> list, String element) {
        List<String> longer = new ArrayList<>(list);
        longer.add(element);
        return longer;
    }

    private record FieldCondition<R, V extends @Nullable Object>(IndexedQuery<R> query, RowField<R> field)
            implements Condition<R, V> {
        @Override
        public ViewQuery<R> is(V value) {
            return oneOf(List.of(field.encode(value)), true);
        }

        @Override
        public ViewQuery<R> in(Collection<? extends V> values) {
            Objects.requireNonNull(values, "the values must not be null");
            return oneOf(values.stream().map(field::encode).toList(), false);
        }

        @Override
        public ViewQuery<R> isAbsent() {
            return oneOf(List.of(field.encode(null)), true);
        }

        @Override
        public ViewQuery<R> atLeast(V value) {
            return between(encodeBound(value), KeyEncoding.endOf(KeyEncoding.presentPrefix()));
        }

        @Override
        public ViewQuery<R> above(V value) {
            return between(KeyEncoding.endOf(encodeBound(value)), KeyEncoding.endOf(KeyEncoding.presentPrefix()));
        }

        @Override
        public ViewQuery<R> atMost(V value) {
            return between(KeyEncoding.presentPrefix(), KeyEncoding.endOf(encodeBound(value)));
        }

        @Override
        public ViewQuery<R> below(V value) {
            return between(KeyEncoding.presentPrefix(), encodeBound(value));
        }

        @Override
        public ViewQuery<R> startsWith(String prefix) {
            if (field.type() != String.class) {
                throw new IllegalArgumentException("startsWith needs a text, and the field [" + field.name() + "] is a "
                        + field.type().getSimpleName());
            }
            byte[] unused = encodeBound(prefix);
            byte[] start = KeyEncoding.textPrefix(prefix);
            return between(start, KeyEncoding.endOf(start));
        }

        private byte[] encodeBound(@Nullable Object value) {
            byte[] encoded = field.encode(value);
            if (encoded.length == 1) {
                throw new IllegalArgumentException("a bound of the field [" + field.name() + "] must not be absent");
            }
            if (!KeyEncoding.isExactBound(encoded)) {
                throw new InvalidInputException("a bound or prefix of the field [" + field.name()
                        + "] must have at most " + KeyEncoding.MAX_TEXT_BYTES + " bytes");
            }
            return encoded;
        }

        private ViewQuery<R> oneOf(List<byte[]> values, boolean isSingle) {
            return query.narrow(field.name(), filter -> filter.withValues(values, isSingle));
        }

        private ViewQuery<R> between(byte[] from, byte[] to) {
            return query.narrow(field.name(), filter -> filter.withRange(from, to));
        }
    }
}
