package dev.muster.spring;

import dev.muster.runtime.View;
import dev.muster.runtime.ViewPage;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.ViewStatus;
import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.RequestContext;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A query that looks up its view each time it runs. A bean can therefore narrow it in its constructor, before the node
 * has started, and keep it for all seeds of a test. Immutable.
 */
record DeferredViewQuery<R>(String viewName, Supplier<ViewQuery<R>> target) implements ViewQuery<R> {
    private ViewQuery<R> then(UnaryOperator<ViewQuery<R>> step) {
        return new DeferredViewQuery<>(viewName, () -> step.apply(target.get()));
    }

    @Override
    public <V extends @Nullable Object> Condition<R, V> where(View.Field<R, V> field) {
        return new DeferredCondition<>(this, field);
    }

    @Override
    public ViewQuery<R> ascending(View.Field<R, ?> field) {
        return then(query -> query.ascending(field));
    }

    @Override
    public ViewQuery<R> descending(View.Field<R, ?> field) {
        return then(query -> query.descending(field));
    }

    @Override
    public ViewQuery<R> after(@Nullable String token) {
        return then(query -> query.after(token));
    }

    @Override
    public ViewQuery<R> including(String entityId) {
        return then(query -> query.including(entityId));
    }

    @Override
    public ViewQuery<R> withContext(RequestContext context) {
        return then(query -> query.withContext(context));
    }

    @Override
    public CompletionStage<ViewPage<R>> page(int size) {
        return target.get().page(size);
    }

    @Override
    public CompletionStage<Long> count() {
        return target.get().count();
    }

    @Override
    public LivePublisher<ViewPage<R>> watch(int size) {
        return target.get().watch(size);
    }

    @Override
    public CompletionStage<ViewStatus> status() {
        return target.get().status();
    }

    @Override
    public String toString() {
        return "ViewQuery[" + viewName + "]";
    }

    private record DeferredCondition<R, V extends @Nullable Object>(DeferredViewQuery<R> query, View.Field<R, V> field)
            implements Condition<R, V> {
        private ViewQuery<R> then(Function<Condition<R, V>, ViewQuery<R>> step) {
            return query.then(resolved -> step.apply(resolved.where(field)));
        }

        @Override
        public ViewQuery<R> is(V value) {
            return then(condition -> condition.is(value));
        }

        @Override
        public ViewQuery<R> in(Collection<? extends V> values) {
            List<V> copy = new ArrayList<>(values); // List.copyOf would refuse null, which selects absent values.
            return then(condition -> condition.in(copy));
        }

        @Override
        public ViewQuery<R> isAbsent() {
            return then(Condition::isAbsent);
        }

        @Override
        public ViewQuery<R> atLeast(V value) {
            return then(condition -> condition.atLeast(value));
        }

        @Override
        public ViewQuery<R> above(V value) {
            return then(condition -> condition.above(value));
        }

        @Override
        public ViewQuery<R> atMost(V value) {
            return then(condition -> condition.atMost(value));
        }

        @Override
        public ViewQuery<R> below(V value) {
            return then(condition -> condition.below(value));
        }

        @Override
        public ViewQuery<R> startsWith(String prefix) {
            return then(condition -> condition.startsWith(prefix));
        }
    }
}
