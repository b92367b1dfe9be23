package dev.muster.testkit.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the linearization search with a brute-force search over all orders. */
@Tag("extended")
class LinearizationLawTest {
    private static final int SEEDS = 30_000;

    @Test
    void the_search_agrees_with_trying_every_order() {
        int linearizable = 0;
        for (long seed = 0; seed < SEEDS; seed++) {
            List<RecordedCall> calls = randomCalls(new SplittableRandom(seed));

            boolean expected = hasOrder(new SequentialModel.RegisterModel(), Optional.empty(), calls);
            LinearizationSearch.SearchResult outcome =
                    LinearizationSearch.search(new SequentialModel.RegisterModel(), calls, 100_000);

            assertThat(outcome instanceof LinearizationSearch.SearchResult.Found)
                    .as("seed %d: %s", seed, calls)
                    .isEqualTo(expected);
            linearizable += expected ? 1 : 0;
        }
        assertThat(linearizable).isBetween(SEEDS / 10, SEEDS * 9 / 10);
    }

    @Test
    void the_prefix_in_the_evidence_is_a_valid_order() {
        for (long seed = 0; seed < SEEDS; seed++) {
            List<RecordedCall> calls = randomCalls(new SplittableRandom(seed));

            LinearizationSearch.SearchResult outcome =
                    LinearizationSearch.search(new SequentialModel.RegisterModel(), calls, 100_000);

            if (outcome instanceof LinearizationSearch.SearchResult.Impossible impossible) {
                assertThat(fits(impossible.prefix()))
                        .as("seed %d: %s", seed, impossible)
                        .isTrue();
                assertThat(impossible.prefix()).as("seed %d", seed).doesNotContain(impossible.stuck());
            }
        }
    }

    private static List<RecordedCall> randomCalls(SplittableRandom random) {
        List<RecordedCall> calls = new ArrayList<>();
        for (int i = 1 + random.nextInt(7); i > 0; i--) {
            long from = random.nextInt(14);
            long to = from + random.nextInt(8);
            Operation operation = operation(random);
            Outcome outcome = outcome(operation, random);
            calls.add(new RecordedCall(
                    i,
                    "c" + i,
                    operation,
                    from,
                    outcome instanceof Outcome.Unknown ? RecordedCall.NEVER : to,
                    outcome));
        }
        return calls;
    }

    private static Operation operation(SplittableRandom random) {
        return switch (random.nextInt(5)) {
            case 0, 1 -> new Operation.RegisterWrite("r", value(random));
            case 2 -> new Operation.CompareAndSet("r", random.nextInt(4) == 0 ? null : value(random), value(random));
            default -> new Operation.RegisterRead("r");
        };
    }

    private static Outcome outcome(Operation operation, SplittableRandom random) {
        int dice = random.nextInt(10);
        if (dice < 2) {
            return new Outcome.Unknown("timeout");
        }
        if (dice < 3) {
            return new Outcome.Failed("refused");
        }
        if (operation instanceof Operation.RegisterRead) {
            return new Outcome.Ok(new Result.Value(random.nextInt(5) == 0 ? null : value(random)));
        }
        if (operation instanceof Operation.CompareAndSet) {
            return new Outcome.Ok(random.nextBoolean() ? new Result.Swapped() : new Result.Mismatch());
        }
        return new Outcome.Ok(new Result.Done());
    }

    private static String value(SplittableRandom random) {
        return random.nextBoolean() ? "x" : "y";
    }

    private static <S> boolean hasOrder(SequentialModel<S> model, S state, List<RecordedCall> left) {
        if (left.stream().noneMatch(RecordedCall::isOk)) {
            return true;
        }
        for (RecordedCall next : left) {
            if (!next.mayHaveHappened() || left.stream().anyMatch(other -> other.isOk() && other.precedes(next))) {
                continue;
            }
            Optional<S> after = model.apply(state, next.operation(), next.isOk() ? next.result() : null);
            if (after.isPresent() && hasOrder(model, after.get(), without(left, next))) {
                return true;
            }
        }
        return false;
    }

    private static boolean fits(List<RecordedCall> order) {
        Optional<Optional<String>> state = Optional.of(Optional.empty());
        for (int i = 0; i < order.size(); i++) {
            RecordedCall call = order.get(i);
            if (order.subList(i + 1, order.size()).stream().anyMatch(later -> later.precedes(call))) {
                return false;
            }
            state = state.flatMap(held -> new SequentialModel.RegisterModel()
                    .apply(held, call.operation(), call.isOk() ? call.result() : null));
        }
        return state.isPresent();
    }

    private static List<RecordedCall> without(List<RecordedCall> calls, RecordedCall call) {
        return calls.stream().filter(other -> other.number() != call.number()).toList();
    }
}
