package dev.muster.runtime.coordination;

import dev.muster.testkit.history.History;
import dev.muster.testkit.history.Operation;
import dev.muster.testkit.history.Result;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * One simulation run in which three callers read and replace a real {@link CellState}, using the same steps as
 * {@link Cell}.
 */
final class CellRun {
    private final SplittableRandom random;
    private final Defect defect;
    private final SimulatedEntity<CellState> entity;
    private final History history;

    CellRun(long seed, Defect defect) {
        this.random = new SplittableRandom(seed);
        this.defect = defect;
        this.entity = new SimulatedEntity<>(random, defect, CellState.EMPTY);
        this.history = entity.history();
    }

    void run() {
        List.of("a", "b", "c").forEach(this::get);
        entity.run();
    }

    private void get(String caller) {
        long operation = history.invoke(caller, new Operation.RegisterRead("cell"));
        read(present -> {
            history.ok(operation, new Result.Value(valueOf(present)));
            if (!entity.isCalm()) {
                Operation.CompareAndSet swap =
                        new Operation.CompareAndSet("cell", valueOf(present), "" + random.nextInt(5));
                long swapping = history.invoke(caller, swap);
                replace(swap, result -> {
                    history.ok(swapping, result);
                    get(caller);
                });
            }
        });
    }

    private void replace(Operation.CompareAndSet swap, Consumer<Result> then) {
        read(present -> {
            if (Objects.equals(valueOf(present), swap.expected())) {
                CellState.Content next = new CellState.Content(
                        present.version() + 1, "", swap.next().getBytes(StandardCharsets.UTF_8));
                write(random.nextLong(), next, () -> then.accept(new Result.Swapped()), () -> replace(swap, then));
            } else {
                then.accept(new Result.Mismatch());
            }
        });
    }

    private void write(long writer, CellState.Content next, Runnable written, Runnable refused) {
        entity.ask(
                state -> state.applyWrite(
                        writer,
                        defect == Defect.WRITE_IGNORES_VERSION
                                ? new CellState.Content(state.content().version() + 1, "", next.bytes())
                                : next),
                state -> (state.resultOfWrite(writer, next.version()) == CellState.WriteResult.WRITTEN
                                ? written
                                : refused)
                        .run(),
                () -> write(
                        defect == Defect.RETRY_IS_A_NEW_WRITER ? random.nextLong() : writer, next, written, refused));
    }

    private void read(Consumer<CellState.Content> then) {
        entity.ask(state -> state, state -> then.accept(state.content()), () -> read(then));
    }

    private static String valueOf(CellState.Content content) {
        return content.version() == 0 ? null : new String(content.bytes(), StandardCharsets.UTF_8);
    }
}
