package dev.muster.testkit.history;

import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The sequential specification of an object: its behavior when operations run one at a time.
 *
 * @param <S> the type of its state, which must be immutable and implement {@code equals}
 */
sealed interface SequentialModel<S> {

    S initialState();

    /**
     * Returns the state after the operation, or empty if the operation cannot produce {@code result} in this state.
     *
     * @param result the observed result, or null if it is unknown. Any result is then allowed, but one without an
     *     effect need not be considered
     */
    Optional<S> apply(S state, Operation operation, @Nullable Result result);

    /** A register that is initially absent. */
    record RegisterModel() implements SequentialModel<Optional<String>> {
        @Override
        public Optional<String> initialState() {
            return Optional.empty();
        }

        @Override
        public Optional<Optional<String>> apply(Optional<String> state, Operation operation, @Nullable Result result) {
            if (operation instanceof Operation.RegisterWrite write) {
                return Optional.of(Optional.of(write.value()));
            }
            if (operation instanceof Operation.CompareAndSet swap) {
                boolean isExpected = state.equals(Optional.ofNullable(swap.expected()));
                if (result instanceof Result.Mismatch) {
                    return isExpected ? Optional.empty() : Optional.of(state);
                }
                return isExpected ? Optional.of(Optional.of(swap.next())) : Optional.empty();
            }
            return result instanceof Result.Value read && state.equals(Optional.ofNullable(read.value()))
                    ? Optional.of(state)
                    : Optional.empty();
        }
    }

    /** A counter that starts at 0. */
    record CounterModel() implements SequentialModel<Long> {
        @Override
        public Long initialState() {
            return 0L;
        }

        @Override
        public Optional<Long> apply(Long state, Operation operation, @Nullable Result result) {
            if (operation instanceof Operation.CounterAdd add) {
                return Optional.of(state + add.delta());
            }
            return result instanceof Result.Count read && read.value() == state ? Optional.of(state) : Optional.empty();
        }
    }

    /** A set that is initially empty. */
    record SetModel() implements SequentialModel<SortedSet<String>> {
        @Override
        public SortedSet<String> initialState() {
            return new TreeSet<>();
        }

        @Override
        public Optional<SortedSet<String>> apply(
                SortedSet<String> state, Operation operation, @Nullable Result result) {
            if (operation instanceof Operation.SetAdd add) {
                TreeSet<String> withElement = new TreeSet<>(state);
                return Optional.of(withElement.add(add.element()) ? withElement : state);
            }
            if (operation instanceof Operation.SetRemove remove) {
                TreeSet<String> withoutElement = new TreeSet<>(state);
                return Optional.of(withoutElement.remove(remove.element()) ? withoutElement : state);
            }
            return result instanceof Result.Elements read && read.elements().equals(state)
                    ? Optional.of(state)
                    : Optional.empty();
        }
    }
}
