package dev.muster.workflows.runner;

import dev.muster.entityapi.spi.DeclaredAction;
import dev.muster.entityapi.spi.ItemOptions;
import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.ForEachStep;
import dev.muster.sharding.WorkflowGraph;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The branches of a {@code forEach} step, one for each item of a collection in the plan. Only the items' keys are
 * stored. Each function looks its item up in the current plan, so a release may change the order of the collection.
 */
final class ItemBranches<P, I, R> implements Branches<P>, ItemOptions<P, I, R> {
    private static final int MAX_ITEMS = 1000;
    private static final int MAX_KEY_LENGTH = 200;

    private final StepDefinition<P, ?> step;
    private final Function<? super P, ? extends Collection<? extends I>> items;
    private final Function<? super I, String> keyOf;
    private final BiFunction<P, I, DeclaredAction> action;
    private ForEachStep.@Nullable KeepFunction<P, I, R> keepFunction;
    private @Nullable Compensation<P, I> compensation;
    private int concurrency = 10;

    ItemBranches(
            StepDefinition<P, ?> step,
            Function<? super P, ? extends Collection<? extends I>> items,
            Function<? super I, String> keyOf,
            BiFunction<P, I, DeclaredAction> action) {
        this.step = step;
        this.items = items;
        this.keyOf = keyOf;
        this.action = action;
    }

    @Override
    public void setConcurrency(int limit) {
        concurrency = limit;
    }

    @Override
    public void setKeepFunction(ForEachStep.KeepFunction<P, I, R> function) {
        keepFunction = function;
    }

    @Override
    public void setCompensation(Compensation<P, I> function) {
        compensation = function;
    }

    @Override
    public StepAction start(P plan) {
        Collection<? extends I> all =
                Objects.requireNonNull(items.apply(plan), "the items of forEach(...) must not be null");
        if (all.size() > MAX_ITEMS) {
            return refusal("may have at most " + MAX_ITEMS + " items, had " + all.size()
                    + "; split them among child workflows, or loop over pages");
        }
        Set<String> keys = new LinkedHashSet<>();
        for (I item : all) {
            String key = Objects.requireNonNull(keyOf.apply(item), "the key of an item must not be null");
            if (key.isEmpty() || !key.equals(Unicode.truncate(key, MAX_KEY_LENGTH))) {
                return refusal("needs keys of 1 to " + MAX_KEY_LENGTH + " valid Unicode characters, but item "
                        + (keys.size() + 1) + " has another");
            }
            if (!keys.add(key)) {
                return refusal("has two items with the key [" + key + "]");
            }
        }
        return new StepAction.StartBranches(List.copyOf(keys));
    }

    private StepAction refusal(String problem) {
        return new StepAction.Refuse("the step [" + step.name() + "] " + problem);
    }

    @Override
    public StepDefinition<P, R> find(String key) {
        StepDefinition<P, R> branch = new StepDefinition<>(
                step.name() + "/" + key, WorkflowGraph.Kind.ACTION, plan -> action.apply(plan, findItem(plan, key)));
        branch.copyCallOptionsFrom(step);
        ForEachStep.KeepFunction<P, I, R> keep = keepFunction;
        if (keep != null) {
            branch.setKeepFunction((plan, result) -> keep.apply(plan, findItem(plan, key), result));
        }
        Compensation<P, I> undo = compensation;
        if (undo != null) {
            branch.setCompensation((plan, context) -> undo.apply(plan, findItem(plan, key), context));
        }
        return branch;
    }

    /** Returns the items of a plan by their keys. Runs user code. */
    Map<String, I> itemsByKey(P plan) {
        Map<String, I> byKey = new HashMap<>();
        items.apply(plan).forEach(item -> byKey.put(keyOf.apply(item), item));
        return byKey;
    }

    private I findItem(P plan, String key) {
        for (I item : items.apply(plan)) {
            if (key.equals(keyOf.apply(item))) {
                return item;
            }
        }
        throw new IllegalStateException("the plan no longer has the item [" + key + "] of the step [" + step.name()
                + "]; it must keep all items for as long as they may be compensated");
    }

    @Override
    public List<StepDefinition<P, ?>> declared() {
        return List.of();
    }

    @Override
    public int concurrency() {
        return concurrency;
    }

    @Override
    public boolean hasCompensation() {
        return compensation != null;
    }
}
