package dev.muster.benchmarks.failover;

import dev.muster.benchmarks.load.Target;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Asks entities every 50 ms, until each has answered that it lives anew. */
final class Caller implements AutoCloseable {
    private static final long PAUSE_MILLIS = 50;
    private static final Duration PATIENCE = Duration.ofSeconds(1);

    private final List<Called> all = new ArrayList<>();
    private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();

    /**
     * The first answer of an entity's new life.
     *
     * @param sinceNanos when it came into memory
     * @param answeredNanos when its answer was here
     */
    record Answer(long sinceNanos, long answeredNanos) {}

    private record Called(Target target, long firstLifeNanos, CompletableFuture<Answer> answer) {
        void call() {
            if (!answer.isDone()) {
                target.since(PATIENCE).whenCompleteAsync((since, failure) -> hear(since), Target.DIRECT);
            }
        }

        private void hear(Object since) {
            if (since instanceof Long sinceNanos && sinceNanos != firstLifeNanos) {
                answer.complete(new Answer(sinceNanos, System.nanoTime()));
            }
        }
    }

    /** Begins to ask {@code targets}, which all live. */
    Caller(List<Target> targets) throws Exception {
        List<CompletionStage<?>> lives = new ArrayList<>();
        targets.forEach(target -> lives.add(target.since(PATIENCE)));
        for (int index = 0; index < targets.size(); index++) {
            long lifeNanos = (long) lives.get(index).toCompletableFuture().get();
            all.add(new Called(targets.get(index), lifeNanos, new CompletableFuture<>()));
        }
        var unused = clock.scheduleAtFixedRate(() -> all.forEach(Called::call), 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Waits for all answers. */
    List<Answer> answers(Duration limit) throws Exception {
        List<Answer> answers = new ArrayList<>();
        long deadlineNanos = System.nanoTime() + limit.toNanos();
        for (Called called : all) {
            answers.add(called.answer().get(Math.max(1, deadlineNanos - System.nanoTime()), TimeUnit.NANOSECONDS));
        }
        return answers;
    }

    @Override
    public void close() {
        clock.shutdownNow();
    }
}
