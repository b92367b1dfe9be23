package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.generator.PlannedFailure;
import dev.muster.runtime.generator.graphs.Graph.Release;
import dev.muster.runtime.generator.limits.CallWindows;
import dev.muster.sharding.CallHadNoEffect;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.testkit.simulation.VirtualScheduler;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** An external service that detects duplicates by key, and fails in every way that a real one can. */
final class FakeService {
    private static final List<Integer> LATENCIES_MILLIS = List.of(0, 5, 5, 100, 100, 2000);

    private final Ledger ledger;
    private final double failureRate;
    private final Map<String, Integer> attempts = new HashMap<>();
    private final CallWindows windows = new CallWindows();
    private VirtualScheduler scheduler;

    private enum Behavior {
        ANSWER,
        FAIL_KNOWING_NO_EFFECT,
        FAIL_BEFORE_EFFECT,
        FAIL_AFTER_EFFECT,
        HANG_BEFORE_EFFECT,
        HANG_AFTER_EFFECT,
        /** The request is held up on its way until the attempt has timed out. */
        ARRIVE_LATE
    }

    FakeService(Ledger ledger) {
        this.ledger = ledger;
        this.failureRate = ledger.dice("service").pick(List.of(0.0, 0.1, 0.3));
    }

    void attach(VirtualScheduler clock) {
        scheduler = clock;
    }

    /** Returns the limit that all calls and compensations of a release declare. Most releases have none. */
    Optional<RateLimit> limitOf(Release release) {
        Dice dice = ledger.dice("limit " + (ledger.dice("changed limit").chance(0.5) ? release : ""));
        return ledger.dice("limited").chance(0.35) && dice.chance(0.9)
                ? Optional.of(RateLimit.perSecond("service", dice.pick(List.of(1, 2, 10))))
                : Optional.empty();
    }

    /** Counts an attempt against the limit of the release that makes it. */
    FakeService calledBy(Release release) {
        limitOf(release).ifPresent(limit -> {
            ledger.count(GraphPath.CALL_LIMITED);
            windows.onCall(limit, scheduler.now()).ifPresent(calls -> ledger.require(false, CallWindows.RULE, calls));
        });
        return this;
    }

    CompletionStage<String> call(Operation operation, String key, String body) {
        ledger.onBody(operation, key, body);
        ledger.onCall(operation, key);
        return serve(operation, operation.id, () -> ledger.applyCall(operation, key), result -> {
            operation.isAnswered = true;
            if (operation.isRefused) {
                result.completeExceptionally(new RequestRejected("planned refusal"));
            } else {
                result.complete(operation.id);
            }
        });
    }

    CompletionStage<String> compensate(Operation operation, String originalKey, String key, String body) {
        ledger.onBody(operation, key, body);
        return serve(
                operation,
                "undo " + operation.id,
                () -> ledger.onCompensation(operation, originalKey, key),
                result -> result.complete("compensated"));
    }

    private CompletionStage<String> serve(
            Operation operation, String subject, Runnable effect, Consumer<CompletableFuture<String>> answer) {
        int attempt = attempts.merge(subject, 1, Integer::sum);
        Behavior behavior = behaviorOf(operation, subject, attempt);
        operation.failedAttempts += behavior == Behavior.ANSWER ? 0 : 1;
        Duration latency =
                Duration.ofMillis(ledger.dice("latency " + subject + attempt).pick(LATENCIES_MILLIS));
        CompletableFuture<String> result = new CompletableFuture<>();
        if (List.of(Behavior.ANSWER, Behavior.FAIL_AFTER_EFFECT, Behavior.HANG_AFTER_EFFECT)
                .contains(behavior)) {
            effect.run();
        }
        switch (behavior) {
            case ANSWER -> runAfter(latency, () -> answer.accept(result));
            case FAIL_KNOWING_NO_EFFECT ->
                runAfter(latency, () -> result.completeExceptionally(new CallHadNoEffect("planned outage")));
            case FAIL_BEFORE_EFFECT, FAIL_AFTER_EFFECT ->
                runAfter(latency, () -> result.completeExceptionally(new PlannedFailure()));
            case HANG_BEFORE_EFFECT, HANG_AFTER_EFFECT -> ledger.count(GraphPath.CALL_HUNG);
            case ARRIVE_LATE ->
                runAfter(Duration.ofSeconds(70), () -> {
                    effect.run();
                    answer.accept(result);
                });
        }
        return result;
    }

    /** A troubled call fails for its first attempts or until the repair, either always in one way or in several. */
    private Behavior behaviorOf(Operation operation, String subject, int attempt) {
        Dice dice = ledger.dice("trouble " + subject);
        if (ledger.isRepaired()
                || !dice.chance(
                        failureRate * (operation.task.undoesEvenIfUnknown() ? 2 : 1) * Ledger.scaleFor(operation.step))
                || attempt > dice.pick(List.of(1, 1, 2, 4, Integer.MAX_VALUE))) {
            return Behavior.ANSWER;
        }
        if (dice.chance(0.25)) {
            return Behavior.FAIL_KNOWING_NO_EFFECT;
        }
        List<Behavior> failures = List.of(Behavior.values()).subList(1, Behavior.values().length);
        return (dice.chance(0.5) ? dice : ledger.dice("attempt " + subject + attempt)).pick(failures);
    }

    private void runAfter(Duration delay, Runnable task) {
        if (delay.isZero()) {
            task.run();
        } else {
            scheduler.runAfter(delay.toNanos(), task);
        }
    }
}
