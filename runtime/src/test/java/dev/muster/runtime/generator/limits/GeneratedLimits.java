package dev.muster.runtime.generator.limits;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.generator.GeneratedBudget;
import dev.muster.runtime.generator.GeneratedScenario;
import dev.muster.runtime.generator.LogWatcher;
import dev.muster.runtime.generator.PlannedFailure;
import dev.muster.sharding.CallHadNoEffect;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.RetryAfter;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.WorkflowState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** The limit, the service and the workload of one seed. An instance can be run once. */
@SuppressWarnings("FutureReturnValueIgnored") // Any request may be lost; the service sees what happens.
public final class GeneratedLimits implements GeneratedScenario {
    public static final String PAUSE_RULE = "A limit must pause when its service asks for it";

    /** Outlasts the effects of any one fault, after which a pause is certain to arrive promptly. */
    private static final Duration CALM = Duration.ofSeconds(40);

    /** The permits that were granted before a pause stay valid for three seconds. */
    private static final Duration PAUSE_GRACE = Duration.ofMillis(4500);

    private static final int MAX_FAILURES_PER_CALL = 3;

    private final SplittableRandom random;
    private final PlantedFault planted;
    private final GeneratedBudget budget;
    private final CallWindows windows = new CallWindows();
    private final List<RateLimit> releases;
    private final EntitySettings settings;
    private final Duration deadline;
    private final double failureRate;
    private final Map<String, Integer> attemptsByKey = new HashMap<>();
    private final Set<String> undoneIds = new HashSet<>();
    private final Set<Enum<?>> reached = new LinkedHashSet<>();
    private final List<String> violations = new ArrayList<>();
    private final List<Pause> pauses = new ArrayList<>();
    private ApplicationKit app;
    private SimulatedCluster cluster;
    private Instant lastDisturbance = Instant.EPOCH;
    private int faultCount;
    private int restartCount;

    private record Pause(Instant from, Instant until) {}

    /** Generates the application of a seed. */
    public GeneratedLimits(long seed, PlantedFault planted) {
        this.random = new SplittableRandom(~seed);
        this.planted = planted;
        this.budget = new GeneratedBudget(seed, Purchase.class);
        RateLimit first = drawLimit();
        this.releases = List.of(first, chance(0.5) ? first : drawLimit());
        this.settings = chance(0.5)
                ? EntitySettings.defaults().withPassivateAfter(Duration.ofSeconds(1))
                : EntitySettings.defaults();
        this.deadline = pick(List.of(Duration.ofSeconds(8), Duration.ofDays(30), Duration.ofDays(30)));
        this.failureRate = pick(List.of(0.0, 0.1, 0.4));
    }

    /** The longest period has rests that checkpoints shorten. */
    private RateLimit drawLimit() {
        return new RateLimit(
                "service", pick(List.of(1, 2, 3, 5, 20)), Duration.ofSeconds(pick(List.of(1, 1, 1, 1, 10, 20))));
    }

    @Override
    public Node.Builder node() {
        return build(releases.get(0));
    }

    private Node.Builder build(RateLimit limit) {
        RateLimit declared = planted == PlantedFault.NEW_WINDOW_AFTER_RESTART
                ? new RateLimit("service" + restartCount, limit.calls(), limit.period())
                : limit;
        boolean limitsUndo = planted != PlantedFault.UNLIMITED_COMPENSATION;
        return budget.applyTo(Node.named("limits"))
                .entity(Sales.class, Sales::new)
                .entity(
                        Purchase.class,
                        () -> new Purchase(
                                declared, key -> serve(limit, key), key -> countCall(limit, key), deadline, limitsUndo),
                        settings);
    }

    @Override
    public List<Enum<?>> coverage() {
        return Stream.concat(reached.stream(), budget.reachedPaths().stream()).toList();
    }

    @Override
    public void run(ApplicationKit kit, SimulatedCluster simulation) {
        app = kit;
        cluster = simulation;
        cluster.trace().addNote("test", () -> "declares " + releases);
        budget.watch(app, cluster);
        app.invariant("limits", () -> {
            if (faultCount != cluster.faults().injected().size()) {
                faultCount = cluster.faults().injected().size();
                lastDisturbance = app.now();
            }
            if (!violations.isEmpty()) {
                throw new AssertionError(violations.get(0));
            }
        });
        LogWatcher log = LogWatcher.install(text -> violations.add("Muster must not log an internal error: " + text));
        try {
            runWorkload();
            app.advance(Duration.ofHours(1)); // This is much faster than settle(), which keeps reading the store.
            app.settle();
            app.ids(Purchase.class).forEach(this::checkOutcome);
            app.advance(Duration.ofSeconds(10));
            budget.requireReleased(cluster);
        } finally {
            log.uninstall();
        }
    }

    private void runWorkload() {
        app.nextRelease(build(releases.get(1)));
        if (chance(0.75)) {
            app.injectFaults();
        }
        int started = 0;
        for (int round = random.nextInt(4, 12); round > 0; round--) {
            for (int count = pick(List.of(0, 1, 3, 8)); count > 0; count--) {
                List<String> items = List.of("a", "b", "c", "d").subList(0, pick(List.of(0, 0, 1, 4)));
                app.entity(Purchase.class, "p" + started++)
                        .ask(Purchase.start(new Purchase.Plan(chance(0.3), items, chance(0.25))));
            }
            app.advance(Duration.ofMillis(pick(List.of(20, 300, 1500, 4000, 12_000))));
            app.ids(Purchase.class).forEach(this::interfere);
            if (chance(0.2)) {
                restartCount++;
                lastDisturbance = app.now();
                RateLimit next = pick(releases);
                countIf(!next.equals(releases.get(0)), LimitPath.RATE_CHANGED);
                app.switchTo(build(next));
            }
        }
        app.advance(Duration.ofSeconds(pick(List.of(0, 20, 60))));
        app.stopFaults();
    }

    private void interfere(String id) {
        if (!stateOf(id).activities().anyMatch(SagaProgress::waitsForLimit)) {
            return;
        }
        reached.add(LimitPath.WAITED);
        if (chance(0.05)) {
            reached.add(LimitPath.UNDONE_WHILE_WAITING);
            undoneIds.add(id);
            app.entity(Purchase.class, id).ask(Purchase.undo("planned undo"));
        } else if (chance(0.1)) {
            reached.add(LimitPath.OPERATOR_RETRIED);
            app.entity(Purchase.class, id).ask(Purchase.retry());
        }
    }

    private void checkOutcome(String id) {
        WorkflowStatus status =
                app.await(app.entity(Purchase.class, id).ask(Workflow.<Purchase, Purchase.Plan>status()));
        Purchase.Plan plan = (Purchase.Plan) stateOf(id).plan();
        boolean isLate = status.detail().contains("not done in time") && deadline.toDays() == 0;
        countIf(isLate, LimitPath.DEADLINE_MISSED);
        countIf(status.detail().equals("planned refusal"), LimitPath.COMPENSATION_CALLED);
        if (plan != null && !status.isOver()) {
            throw new AssertionError("Every workflow must finish: " + id + " " + status);
        } else if (status.phase() == WorkflowStatus.Phase.UNDONE
                && !(isLate || plan.isRefused() || undoneIds.contains(id))) {
            throw new AssertionError("A workflow must not abort without a cause: " + id + " " + status);
        }
    }

    private WorkflowState<?> stateOf(String id) {
        return (WorkflowState<?>) app.state(Purchase.class, id);
    }

    /** A request travels for up to a twentieth of the period, and is counted when it arrives. */
    private CompletionStage<String> serve(RateLimit limit, String key) {
        CompletableFuture<String> response = new CompletableFuture<>();
        long transitNanos = pick(List.of(0L, 0L, limit.period().toNanos() / 20));
        cluster.scheduler().runAfter(transitNanos, () -> {
            respond(countCall(limit, key), response);
        });
        return response;
    }

    private String countCall(RateLimit limit, String key) {
        windows.onCall(limit, app.now()).ifPresent(calls -> violations.add(CallWindows.RULE + ": " + calls));
        pauses.stream()
                .filter(pause -> app.now().isAfter(pause.from()) && app.now().isBefore(pause.until()))
                .forEach(pause -> violations.add(PAUSE_RULE + ": " + pause + ", but got a call at " + app.now()));
        return key;
    }

    private void respond(String key, CompletableFuture<String> response) {
        int attempt = attemptsByKey.merge(key, 1, Integer::sum);
        countIf(attempt > 1, LimitPath.CALL_REPEATED);
        if (attempt > MAX_FAILURES_PER_CALL || !chance(failureRate)) {
            cluster.scheduler().runAfter(pick(List.of(0L, 5L, 200L, 2500L)) * 1_000_000, () -> response.complete(key));
            return;
        }
        switch (random.nextInt(6)) {
            case 0 -> {} // The call hangs.
            case 1 -> requestPause(response);
            case 2 -> response.completeExceptionally(new CallHadNoEffect("planned outage"));
            default -> response.completeExceptionally(new PlannedFailure());
        }
    }

    private void requestPause(CompletableFuture<String> response) {
        Instant now = app.now();
        Duration delay = Duration.ofSeconds(pick(List.of(1, 8, 30)));
        boolean isAwaited = response.getNumberOfDependents() > 0;
        response.completeExceptionally(
                planted == PlantedFault.IGNORED_PAUSE
                        ? new CallHadNoEffect("too many requests")
                        : new RetryAfter(delay));
        cluster.scheduler().runAfter(Duration.ofSeconds(1).toNanos(), () -> {
            if (isAwaited
                    && lastDisturbance.plus(CALM).isBefore(now)
                    && budget.reachedPaths().isEmpty()) {
                reached.add(LimitPath.PAUSE_CHECKED);
                pauses.add(new Pause(now.plus(PAUSE_GRACE), now.plus(delay)));
            }
        });
    }

    private void countIf(boolean isReached, LimitPath path) {
        if (isReached) {
            reached.add(path);
        }
    }

    private boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
