package dev.muster.runtime.coordination;

import dev.muster.testkit.history.Checks;
import dev.muster.testkit.history.History;
import dev.muster.testkit.history.Verdict;
import java.util.Comparator;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Models one durable entity in virtual time. Messages are lost, duplicated and delayed, and the entity changes owner
 * during writes.
 */
final class SimulatedEntity<S> {
    /** The virtual time after which no more faults are injected. */
    static final long CALM = 1500;

    private static final long END = 20_000;
    private static final int TIMEOUT = 60;

    private final SplittableRandom random;
    private final Defect defect;
    private final Queue<Step> agenda =
            new PriorityQueue<>(Comparator.comparingLong(Step::time).thenComparingLong(Step::order));
    private long now;
    private long order;
    private final History history = new History(() -> ++order);
    private S stored;
    private Instance owner;
    private Instance former;

    private record Step(long time, long order, Runnable action) {}

    SimulatedEntity(SplittableRandom random, Defect defect, S initial) {
        this.random = random;
        this.defect = defect;
        this.stored = initial;
        this.owner = new Instance();
        this.former = owner;
        random.longs(random.nextInt(20), 0, CALM)
                .forEach(time -> after(time, () -> {
                    former = owner;
                    owner = new Instance();
                }));
    }

    History history() {
        return history;
    }

    S stored() {
        return stored;
    }

    boolean isCalm() {
        return now >= CALM;
    }

    void after(long delay, Runnable action) {
        agenda.add(new Step(now + delay, ++order, action));
    }

    /** Runs until no steps remain, then checks that the history is linearizable. */
    void run() {
        while (!agenda.isEmpty()) {
            Step step = agenda.remove();
            now = step.time();
            require(now < END, "it does not come to rest");
            step.action().run();
        }
        Verdict verdict = Checks.registers(history.transcript(), 1_000_000);
        require(verdict instanceof Verdict.Valid, verdict.describe());
    }

    static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new AssertionError(otherwise);
        }
    }

    /** Sends a state change to the entity. Exactly one of the two callbacks is called, once. */
    void ask(UnaryOperator<S> change, Consumer<S> answered, Runnable timedOut) {
        CompletableFuture<Optional<S>> outcome = new CompletableFuture<>();
        Consumer<Optional<S>> end = result -> {
            if (outcome.complete(result)) {
                result.ifPresentOrElse(answered, timedOut);
            }
        };
        Instance known = goesWrong() ? former : owner;
        send(() -> (random.nextBoolean() ? known : owner)
                .handle(change, state -> send(() -> end.accept(Optional.of(state)))));
        after(TIMEOUT, () -> end.accept(Optional.empty()));
    }

    private void send(Runnable message) {
        if (!goesWrong()) {
            after(delay(), message);
        }
        if (goesWrong()) {
            after(random.nextInt(300), message);
        }
    }

    private long delay() {
        return 1L + random.nextInt(goesWrong() ? TIMEOUT : 4);
    }

    private boolean goesWrong() {
        return !isCalm() && random.nextInt(10) == 0;
    }

    private final class Instance {
        private S state = stored;
        private boolean isWriting;

        void handle(UnaryOperator<S> change, Consumer<S> reply) {
            if (isWriting) {
                after(2, () -> handle(change, reply));
            } else if (equals(owner) || defect == Defect.FORMER_OWNER_ANSWERS) {
                S next = change.apply(state);
                isWriting = !next.equals(state);
                if (!isWriting || defect == Defect.ANSWER_BEFORE_WRITE) {
                    reply.accept(next);
                }
                if (isWriting) {
                    after(delay(), () -> commit(next, reply));
                }
            }
        }

        private void commit(S next, Consumer<S> reply) {
            isWriting = false;
            if (equals(owner) || defect == Defect.STORE_HAS_NO_FENCE) {
                stored = next;
                state = next;
                reply.accept(next);
            }
        }
    }
}
