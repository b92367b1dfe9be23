package dev.muster.workflows.saga;

import dev.muster.sharding.Wire;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The part of a workflow's stored state that a plain sequence of steps does not need. The component names are
 * part of the storage format.
 *
 * @param passes the current pass of each step that has been or may be entered again; other steps are in pass 1
 * @param detour the step at which the workflow continues once the current step, which has failed, is resolved and
 *     compensated; null if there is none
 * @param fanOuts the branches of the current step, and of the completed steps that may have to be compensated
 * @param earlySignals the reminder names of the stored signals of {@code waitForAny} steps, in the order of arrival
 * @param parent null unless the workflow is a child
 */
@Wire("Workflow.Flow")
public record FlowState(
        SortedMap<String, Integer> passes,
        @Nullable String detour,
        SortedMap<String, FanOutState> fanOuts,
        List<String> earlySignals,
        @Nullable ParentLink parent) {
    public static final FlowState EMPTY =
            new FlowState(Collections.emptySortedMap(), null, Collections.emptySortedMap(), List.of(), null);

    /** The entry of {@link #passes} that marks a lasting effect. A release that does not know it copies it unchanged. */
    private static final String LASTING_EFFECT = "\0effect";

    /** Returns whether this child has had an effect that undoing it does not reverse. */
    public boolean hasLastingEffect() {
        return passes.containsKey(LASTING_EFFECT);
    }

    /** Records such an effect if a parent may start this workflow's work again. */
    public FlowState withLastingEffect() {
        return isHeldByParent() && !hasLastingEffect() ? withNextPass(LASTING_EFFECT) : this;
    }

    public int passOf(String step) {
        return passes.getOrDefault(step, 1);
    }

    FlowState withNextPass(String step) {
        SortedMap<String, Integer> next = new TreeMap<>(passes);
        next.put(step, passOf(step) + 1);
        return new FlowState(next, detour, fanOuts, earlySignals, parent);
    }

    FlowState withDetour(@Nullable String target) {
        return new FlowState(passes, target, fanOuts, earlySignals, parent);
    }

    public FlowState withFanOut(String step, FanOutState fanOut) {
        SortedMap<String, FanOutState> next = new TreeMap<>(fanOuts);
        next.put(step, fanOut);
        return new FlowState(passes, detour, next, earlySignals, parent);
    }

    FlowState withoutFanOut(String step) {
        SortedMap<String, FanOutState> next = new TreeMap<>(fanOuts);
        return next.remove(step) == null ? this : new FlowState(passes, detour, next, earlySignals, parent);
    }

    FlowState withoutFanOuts() {
        return new FlowState(passes, detour, Collections.emptySortedMap(), earlySignals, parent);
    }

    public FlowState withEarlySignals(List<String> names) {
        return new FlowState(passes, detour, fanOuts, List.copyOf(names), parent);
    }

    public FlowState withParent(ParentLink link) {
        return new FlowState(passes, detour, fanOuts, earlySignals, link);
    }

    /** Returns whether a parent may still undo this workflow after it has completed. */
    public boolean isHeldByParent() {
        return parent != null && !parent.isReleased();
    }
}
