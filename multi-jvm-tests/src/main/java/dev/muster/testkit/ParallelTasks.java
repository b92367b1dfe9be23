package dev.muster.testkit;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/** Applies a function to several inputs concurrently, with one thread per input. */
final class ParallelTasks {
    private ParallelTasks() {}

    /**
     * Waits for all tasks and returns their results in the order of {@code inputs}.
     *
     * @throws RuntimeException the failure of the first input that failed, with the other failures suppressed
     */
    static <T, R> List<R> map(List<T> inputs, Function<T, R> function) {
        List<CompletableFuture<R>> futures = inputs.stream()
                .map(input -> CompletableFuture.supplyAsync(
                        () -> function.apply(input), task -> new Thread(task, "muster-testkit-start").start()))
                .toList();
        List<R> results = new ArrayList<>();
        RuntimeException firstFailure = null;
        for (CompletableFuture<R> future : futures) {
            try {
                results.add(future.join());
            } catch (CompletionException failure) {
                RuntimeException thrown = failure.getCause() instanceof RuntimeException cause ? cause : failure;
                if (firstFailure == null) {
                    firstFailure = thrown;
                } else {
                    firstFailure.addSuppressed(thrown);
                }
            }
        }
        if (firstFailure != null) {
            throw firstFailure;
        }
        return results;
    }
}
