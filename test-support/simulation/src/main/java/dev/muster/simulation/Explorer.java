package dev.muster.simulation;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/**
 * Takes every order of the steps of a world, depth first, and goes on from each state once. A world says that something is wrong by throwing.
 *
 * @param <S> the steps
 */
public final class Explorer<S> {
    /** What is explored. */
    public interface State<S> {
        /** What can happen next. Asked once for each state that is gone on from. */
        List<S> enabledSteps();

        /** Lets it happen. */
        void apply(S step);

        /** One that changes by itself. */
        State<S> copy();

        /** Equal for states with the same future, but for their {@link #budget}. */
        StateDigest.Value digest();

        /** How many disturbances are left. A state is gone on from again if it is reached with more. */
        default int budget() {
            return 0;
        }
    }

    /**
     * What came of it.
     *
     * @param violation what was broken first, or empty
     * @param schedule what led there
     */
    public record Result<S>(int states, String violation, List<S> schedule) {}

    private record SearchFrame<S>(State<S> state, Iterator<S> remainingSteps) {}

    private final Map<StateDigest.Value, Integer> visitedBudgets = new HashMap<>();
    private final Deque<SearchFrame<S>> path = new ArrayDeque<>();
    private final Deque<S> schedule = new ArrayDeque<>();

    private Explorer() {}

    /** Explores all that follows from {@code start}, which it changes, but no more than so many states. */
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
        if (visitedBudgets.getOrDefault(digest, -1) >= state.budget()) {
            return false;
        }
        visitedBudgets.put(digest, state.budget());
        path.addLast(new SearchFrame<>(state, state.enabledSteps().iterator()));
        return true;
    }
}
