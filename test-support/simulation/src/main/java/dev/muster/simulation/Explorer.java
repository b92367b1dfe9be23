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
        List<S> steps();

        /** Lets it happen. */
        void take(S step);

        /** One that changes by itself. */
        State<S> copy();

        /** Equal for states with the same future, but for their {@link #budget}. */
        Digest.Value digest();

        /** How many disturbances are left. A state is gone on from again if it is reached with more. */
        default int budget() {
            return 0;
        }
    }

    /**
     * What came of it.
     *
     * @param wrong what was broken first, or empty
     * @param schedule what led there
     */
    public record Result<S>(int states, String wrong, List<S> schedule) {}

    private record Branch<S>(State<S> state, Iterator<S> untaken) {}

    private final Map<Digest.Value, Integer> budgets = new HashMap<>();
    private final Deque<Branch<S>> path = new ArrayDeque<>();
    private final Deque<S> schedule = new ArrayDeque<>();

    private Explorer() {}

    /** Explores all that follows from {@code start}, which it changes, but no more than so many states. */
    public static <S> Result<S> explore(State<S> start, int mostStates) {
        Explorer<S> explorer = new Explorer<>();
        try {
            explorer.enter(start);
            while (!explorer.path.isEmpty() && explorer.budgets.size() < mostStates) {
                explorer.next();
            }
            return new Result<>(explorer.budgets.size(), "", List.of());
        } catch (RuntimeException | AssertionError wrong) {
            return new Result<>(explorer.budgets.size(), String.valueOf(wrong), List.copyOf(explorer.schedule));
        }
    }

    private void next() {
        Branch<S> branch = path.getLast();
        if (!branch.untaken().hasNext()) {
            path.removeLast();
            schedule.pollLast();
            return;
        }
        S step = branch.untaken().next();
        State<S> state = branch.untaken().hasNext() ? branch.state().copy() : branch.state();
        schedule.addLast(step);
        state.take(step);
        if (!enter(state)) {
            schedule.removeLast();
        }
    }

    private boolean enter(State<S> state) {
        Digest.Value digest = state.digest();
        if (budgets.getOrDefault(digest, -1) >= state.budget()) {
            return false;
        }
        budgets.put(digest, state.budget());
        path.addLast(new Branch<>(state, state.steps().iterator()));
        return true;
    }
}
