package dev.muster.runtime.kit;

import dev.muster.runtime.View;
import dev.muster.runtime.ViewPage;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.ViewStatus;
import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.RequestContext;
import java.util.Collection;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A query that a test gets from the kit. It has the checks of a {@link GuardedRef}.
 *
 * @param label the view's name in the trace
 */
public record GuardedViewQuery<R>(SeedRun run, String label, ViewQuery<R> target) implements ViewQuery<R> {
    private ViewQuery<R> guard(ViewQuery<R> narrowed) {
        return new GuardedViewQuery<>(run, label, narrowed);
    }

    @Override
    public <V extends @Nullable Object> Condition<R, V> where(View.Field<R, V> field) {
        return new GuardedCondition<>(target.where(field), this::guard);
    }

    @Override
    public ViewQuery<R> ascending(View.Field<R, ?> field) {
        return guard(target.ascending(field));
    }

    @Override
    public ViewQuery<R> descending(View.Field<R, ?> field) {
        return guard(target.descending(field));
    }

    @Override
    public ViewQuery<R> after(@Nullable String token) {
        return guard(target.after(token));
    }

    @Override
    public ViewQuery<R> including(String entityId) {
        return guard(target.including(entityId));
    }

    @Override
    public ViewQuery<R> withContext(RequestContext context) {
        return guard(target.withContext(context));
    }

    @Override
    public CompletionStage<ViewPage<R>> page(int size) {
        return usableTarget().page(size);
    }

    @Override
    public CompletionStage<Long> count() {
        return usableTarget().count();
    }

    @Override
    public LivePublisher<ViewPage<R>> watch(int size) {
        return new GuardedPublisher<>(run, label, "the watch of a page", target.watch(size));
    }

    @Override
    public CompletionStage<ViewStatus> status() {
        return usableTarget().status();
    }

    private ViewQuery<R> usableTarget() {
        run.requireUsable("queried the " + label);
        return target;
    }

    private record GuardedCondition<R, V extends @Nullable Object>(
            Condition<R, V> target, UnaryOperator<ViewQuery<R>> guard) implements Condition<R, V> {
        @Override
        public ViewQuery<R> is(V value) {
            return guard.apply(target.is(value));
        }

        @Override
        public ViewQuery<R> in(Collection<? extends V> values) {
            return guard.apply(target.in(values));
        }

        @Override
        public ViewQuery<R> isAbsent() {
            return guard.apply(target.isAbsent());
        }

        @Override
        public ViewQuery<R> atLeast(V value) {
            return guard.apply(target.atLeast(value));
        }

        @Override
        public ViewQuery<R> above(V value) {
            return guard.apply(target.above(value));
        }

        @Override
        public ViewQuery<R> atMost(V value) {
            return guard.apply(target.atMost(value));
        }

        @Override
        public ViewQuery<R> below(V value) {
            return guard.apply(target.below(value));
        }

        @Override
        public ViewQuery<R> startsWith(String prefix) {
            return guard.apply(target.startsWith(prefix));
        }
    }
}
