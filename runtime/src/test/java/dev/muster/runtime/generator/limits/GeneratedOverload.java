package dev.muster.runtime.generator.limits;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.CallHadNoEffect;
import dev.muster.sharding.ForEachStep;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowAction;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.WorkflowStep;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Overloads a rate limit with workflows of one random shape, and measures how many of its calls were useful. A shape has
 * up to three levels of children, each with steps, items or branches, and deadlines anywhere.
 */
public final class GeneratedOverload {
    private static final int MAX_CALLS_PER_WORKFLOW = 30;
    private static final int MIN_ADMITTED_WORKFLOWS = 25;
    private static final int DEADLINES_PER_RUN = 6;
    private static final int MAX_WORKFLOWS = 1200;
    private static final int MAX_CALLS = 2500;
    private static final int ATTEMPTS = 5;
    private static final Duration BACKOFF = Duration.ofMillis(100);

    private final long seed;
    private final Function<ApplicationKit, SimulatedCluster> clusterOf;
    private final SplittableRandom random;
    private final RateLimit limit;
    private final double failureRate;
    private final long latencyMillis;
    private final List<List<Stage>> levels = new ArrayList<>();
    private final Map<Integer, Integer> callsByOrder = new HashMap<>();
    private final Map<String, Integer> failuresByKey = new HashMap<>();
    private ApplicationKit app;

    /** How long one workflow takes alone; null while that is being measured, without deadlines. */
    private Duration aloneTime;

    private enum Kind {
        STEP,
        ITEMS,
        BRANCHES
    }

    /** A step. Its deadline is a multiple of the time that the whole workflow takes alone, or 0 for none. */
    private record Stage(Kind kind, int width, int concurrency, boolean hasChildren, double deadline) {}

    /** The calls of one run, and those of them that belong to workflows that have completed. */
    public record Result(int calls, int usefulCalls) {
        public double usefulShare() {
            return (double) usefulCalls / calls;
        }
    }

    record Plan(int order) {}

    /** Generates the application of a seed. */
    public GeneratedOverload(long seed, Function<ApplicationKit, SimulatedCluster> clusterOf) {
        this.clusterOf = clusterOf;
        this.seed = seed;
        this.random = new SplittableRandom(~seed);
        this.limit = pick(List.of(
                RateLimit.perSecond("service", 2),
                RateLimit.perSecond("service", 10),
                RateLimit.perMinute("service", 12)));
        this.failureRate = pick(List.of(0.0, 0.0, 0.1));
        this.latencyMillis = pick(List.of(0L, 50L, 1000L));
        do {
            drawLevels();
        } while (countCalls(0) > MAX_CALLS_PER_WORKFLOW || longestDeadline() == 0);
    }

    private void drawLevels() {
        levels.clear();
        for (int below = random.nextInt(3); below >= 0; below--) {
            List<Stage> stages = new ArrayList<>();
            int count = random.nextInt(1, 3);
            int parent = below == 0 ? -1 : random.nextInt(count);
            for (int index = 0; index < count; index++) {
                Kind kind = pick(List.of(Kind.values()));
                int width = kind == Kind.STEP ? 1 : kind == Kind.BRANCHES ? 2 : pick(List.of(3, 12, 25));
                stages.add(new Stage(
                        kind,
                        width,
                        pick(List.of(1, 10)),
                        index == parent,
                        pick(List.of(0.0, 0.0, 0.0, 1.25, 2.0, 5.0))));
            }
            levels.add(stages);
        }
    }

    private int countCalls(int level) {
        return levels.get(level).stream()
                .mapToInt(stage -> stage.width() * (stage.hasChildren() ? countCalls(level + 1) : 1))
                .sum();
    }

    private double longestDeadline() {
        return levels.stream()
                .flatMap(List::stream)
                .mapToDouble(Stage::deadline)
                .max()
                .orElse(0);
    }

    /** Returns whether a deadline is less than twice the time that a workflow takes alone. */
    public boolean hasTightDeadline() {
        return levels.stream().flatMap(List::stream).anyMatch(stage -> stage.deadline() > 0 && stage.deadline() < 2);
    }

    /** Starts workflows at random times, at a multiple of the rate that the limit can serve. */
    public Result run(double load) {
        aloneTime = null;
        aloneTime = measureAlone();
        double secondsPerWorkflow = countCalls(0) * limit.period().toMillis() / 1000.0 / limit.calls();
        double seconds = Math.max(
                MIN_ADMITTED_WORKFLOWS * secondsPerWorkflow,
                DEADLINES_PER_RUN * longestDeadline() * aloneTime.toMillis() / 1000);
        int orders = Math.min(
                Math.min(MAX_WORKFLOWS, MAX_CALLS / countCalls(0)), (int) (seconds / secondsPerWorkflow * load));
        try (ApplicationKit kit = startApplication()) {
            for (int order = 0; order < orders; order++) {
                kit.entity(Top.class, "o" + order).tell(Top.start(new Plan(order)));
                kit.advance(Duration.ofMillis(Math.round(random.nextExponential() * secondsPerWorkflow / load * 1000)));
            }
            int useful = 0;
            for (int order = 0; order < orders; order++) {
                useful +=
                        awaitEnd(order).phase() == WorkflowStatus.Phase.DONE ? callsByOrder.getOrDefault(order, 0) : 0;
            }
            return new Result(
                    callsByOrder.values().stream().mapToInt(Integer::intValue).sum(), useful);
        }
    }

    /** Includes the pause after the last call, so that one call alone takes one interval. */
    private Duration measureAlone() {
        try (ApplicationKit kit = startApplication()) {
            Instant start = kit.now();
            kit.entity(Top.class, "o0").await(Top.start(new Plan(0)));
            return Duration.between(start, awaitEnd(0).since())
                    .plus(limit.period().dividedBy(limit.calls()));
        }
    }

    private WorkflowStatus awaitEnd(int order) {
        while (true) {
            WorkflowStatus status = app.entity(Top.class, "o" + order).await(Top.status());
            if (status.isOver()) {
                return status;
            }
            app.advance(Duration.ofSeconds(5));
        }
    }

    private ApplicationKit startApplication() {
        callsByOrder.clear();
        app = ApplicationKit.of(
                Node.named("overload")
                        .entity(Top.class, Top::new)
                        .entity(Middle.class, Middle::new)
                        .entity(Bottom.class, Bottom::new),
                seed);
        return app;
    }

    private CompletionStage<String> serve(Plan plan, String key) {
        callsByOrder.merge(plan.order(), 1, Integer::sum);
        CompletableFuture<String> response = new CompletableFuture<>();
        boolean fails = random.nextDouble() < failureRate && failuresByKey.merge(key, 1, Integer::sum) < 3;
        clusterOf.apply(app).scheduler().runAfter(latencyMillis * 1_000_000, () -> {
            if (fails) {
                response.completeExceptionally(new CallHadNoEffect("planned outage"));
            } else {
                response.complete(key);
            }
        });
        return response;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    @Override
    public String toString() {
        return "seed " + seed + ": " + limit + ", latency " + latencyMillis + " ms, failures " + failureRate
                + ", alone " + aloneTime + ", " + levels;
    }

    abstract class Level<W extends Level<W>> extends Workflow<W, Plan> {
        Level(int level) {
            List<Stage> stages = level < levels.size() ? levels.get(level) : levels.get(levels.size() - 1);
            for (int index = 0; index < stages.size(); index++) {
                Stage stage = stages.get(index);
                declare("stage" + index, stage, plan -> act(level, stage, plan));
            }
        }

        private void declare(String name, Stage stage, Function<Plan, WorkflowAction<Object>> action) {
            Optional<Duration> deadline = Optional.ofNullable(aloneTime)
                    .filter(time -> stage.deadline() > 0)
                    .map(time -> Duration.ofMillis(Math.round(stage.deadline() * time.toMillis())));
            if (stage.kind() == Kind.ITEMS) {
                List<String> items = IntStream.range(0, stage.width())
                        .mapToObj(Integer::toString)
                        .toList();
                ForEachStep<Plan, String, Object> step = forEach(
                                name, plan -> items, item -> item, (plan, item) -> action.apply(plan))
                        .concurrency(stage.concurrency());
                if (!stage.hasChildren()) {
                    step.limit(limit).retry(ATTEMPTS, BACKOFF);
                }
                deadline.ifPresent(step::within);
                return;
            }
            WorkflowStep<Plan, ?> step = stage.kind() == Kind.STEP
                    ? limited(stage, step(name, action))
                    : parallel(name, limited(stage, branch("a", action)), limited(stage, branch("b", action)));
            deadline.ifPresent(step::within);
        }

        private WorkflowStep<Plan, Object> limited(Stage stage, WorkflowStep<Plan, Object> step) {
            return stage.hasChildren() ? step : step.limit(limit).retry(ATTEMPTS, BACKOFF);
        }

        @SuppressWarnings("unchecked") // No result is used.
        private WorkflowAction<Object> act(int level, Stage stage, Plan plan) {
            WorkflowAction<?> action = !stage.hasChildren()
                    ? call(key -> serve(plan, key))
                    : level == 0 ? child(Middle.class, plan) : child(Bottom.class, plan);
            return (WorkflowAction<Object>) action;
        }
    }

    final class Top extends Level<Top> {
        Top() {
            super(0);
        }
    }

    final class Middle extends Level<Middle> {
        Middle() {
            super(1);
        }
    }

    final class Bottom extends Level<Bottom> {
        Bottom() {
            super(2);
        }
    }
}
