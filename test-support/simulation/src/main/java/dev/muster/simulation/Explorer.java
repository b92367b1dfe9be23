package dev.muster.simulation;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/**
 * A small model checker. It tries every ordering of a model's steps depth first and expands each state once. A model
 * reports a violation by throwing an exception.
 *
 * @param <S> the type of a step
 */
public final class Explorer<S> {
    /** A mutable state of the model. */
    public interface State<S> {
        /** Returns the steps that are possible in this state. Called once each time a state is expanded. */
        List<S> enabledSteps();

        /** Changes this state by executing the step. */
        void apply(S step);

        /** Returns a copy that can be changed independently of this state. */
        State<S> copy();

        /**
         * Returns a hash that is equal for states that behave the same from now on, regardless of how many more faults
         * may be injected.
         */
        StateDigest.Value digest();

        /**
         * Returns how many more faults may be injected. A state that was already explored is explored again if it is
         * reached with more faults left.
         */
        default int remainingFaultBudget() {
            return 0;
        }
    }

    /**
     * The result of an exploration.
     *
     * @param violation the first violation, or an empty string if there was none
     * @param schedule the steps that led to the violation
     */
    public record Result<S>(int states, String violation, List<S> schedule) {}

    private record SearchFrame<S>(State<S> state, Iterator<S> remainingSteps) {}

    private final Map<StateDigest.Value, Integer> visitedBudgets = new HashMap<>();
    private final Deque<SearchFrame<S>> path = new ArrayDeque<>();
    private final Deque<S> schedule = new ArrayDeque<>();

    private Explorer() {}

    /**
     * Explores the states reachable from {@code start}, and stops after {@code maxStates} states. Modifies
     * {@code start}.
     */
    public static <S> Result<S> explore(State<S> start, int maxStates) {
        Explorer<S> explorer = new Explorer<>();
        try {
            explorer.pushIfUnvisited(start);
            while (!explorer.path.isEmpty() && explorer.visitedBudgets.size() < maxStates) {
                explorer.exploreNextStep();
            }
            return new Result<>(explorer.visitedBudgets.size(), "", List.of());
        } catch (RuntimeException | AssertionError violation) {
            return new Result<>(
                    explorer.visitedBudgets.size(), String.valueOf(violation), List.copyOf(explorer.schedule));
        }
    }

    private void exploreNextStep() {
        SearchFrame<S> frame = path.getLast();
        if (!frame.remainingSteps().hasNext()) {
            path.removeLast();
            schedule.pollLast();
            return;
        }
        S step = frame.remainingSteps().next();
        State<S> state = frame.remainingSteps().hasNext() ? frame.state().copy() : frame.state();
        schedule.addLast(step);
        state.apply(step);
        if (!pushIfUnvisited(state)) {
            schedule.removeLast();
        }
    }

    private boolean pushIfUnvisited(State<S> state) {
        StateDigest.Value digest = state.digest();
        if (visitedBudgets.getOrDefault(digest, -1) >= state.remainingFaultBudget()) {
            return false;
        }
        visitedBudgets.put(digest, state.remainingFaultBudget());
        path.addLast(new SearchFrame<>(state, state.enabledSteps().iterator()));
        return true;
    }
}
