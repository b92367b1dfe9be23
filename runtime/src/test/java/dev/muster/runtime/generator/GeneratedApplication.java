package dev.muster.runtime.generator;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EvictionOrder;
import dev.muster.sharding.Remember;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/** The application and the workload of one seed. An instance can be run once. */
public final class GeneratedApplication implements GeneratedScenario {
    static final Duration MAX_RESTART_BACKOFF = Duration.ofSeconds(10);

    private final Set<Feature> features;
    private final ActionGenerator random;
    private final Model model;
    private final WorkflowModel workflows;
    private final ConsumerModel consumers;
    private final MessageOperator operator;
    private final GeneratedBudget budget;
    private final long keptEvents;
    private final Workload.Releases releases;

    /** Generates the application of a seed. */
    public GeneratedApplication(long seed) {
        SplittableRandom source = new SplittableRandom(~seed);
        features = Feature.select(source, new SplittableRandom(seed));
        model = new Model(features);
        random = new ActionGenerator(source.split(), features);
        // These models draw numbers while faults strike. Separate sources keep the workload the same during shrinking.
        workflows = new WorkflowModel(model, new ActionGenerator(source.split(), random));
        consumers = new ConsumerModel(model, new ActionGenerator(source.split(), random));
        operator = new MessageOperator(model, new ActionGenerator(source.split(), random));
        budget = new GeneratedBudget(seed, Journaled.class);
        keptEvents = random.has(Feature.FEW_KEPT_EVENTS) ? random.between(0, 4) : Long.MAX_VALUE;
        releases = new Workload.Releases(release(false), release(true), keptEvents, budget);
    }

    @Override
    public Node.Builder node() {
        return releases.first();
    }

    @Override
    public List<Enum<?>> coverage() {
        List<Enum<?>> occurred = new ArrayList<>(features);
        occurred.addAll(model.reachedPaths());
        occurred.addAll(budget.reachedPaths());
        return occurred;
    }

    @Override
    public void run(ApplicationKit app, SimulatedCluster cluster) {
        model.attach(cluster);
        cluster.trace().addNote("test", () -> "enables " + features);
        budget.watch(app, cluster);
        StoreWatcher store = new StoreWatcher(model, workflows);
        app.invariant("model", () -> {
            model.causes().pollInjectedFaults();
            store.poll();
            model.throwIfViolated();
        });
        LogWatcher log =
                LogWatcher.install(text -> model.require(false, "Muster must not log an internal error", text));
        try {
            new Workload(app, model, workflows, consumers, store, operator, random, releases).run();
            model.throwIfViolated();
        } finally {
            log.uninstall();
        }
    }

    private Node.Builder release(boolean isLater) {
        // A new version of apply needs all events to compute the state again.
        int applyVersion = isLater && !random.has(Feature.FEW_KEPT_EVENTS) ? 2 : 1;
        EntitySettings journaled = settings(true);
        if (random.has(Feature.FREQUENT_SNAPSHOTS)) {
            journaled = journaled.withSnapshotEvery(random.between(1, 4));
        }
        if (random.has(Feature.FEW_KEPT_EVENTS)) {
            journaled = journaled.withKeptEvents(keptEvents);
        }
        Node.Builder node = Node.named("generated")
                .entity(Journaled.class, () -> new Journaled(model, workflows, applyVersion), journaled)
                .entity(Stateful.class, () -> new Stateful(model, workflows), settings(true));
        if (random.has(Feature.WORKFLOWS)) {
            node.entity(Flow.class, () -> new Flow(workflows, isLater), settings(false));
        }
        if (random.has(Feature.CONSUMERS)) {
            node.consumer("general", Journaled.class, consumers::consume);
            node.consumer("forwarding", Journaled.class, consumers::forward);
        }
        if (ProjectionModel.isEnabled(random)) {
            node.consumer("projection", Journaled.class, consumers.projection::write, consumers.projection::erase);
        }
        if (random.has(Feature.SHORT_REPLY_RETENTION) || random.has(Feature.FULL_OUTBOX)) {
            // The limits of the outbox and the inbox are derived from the number of replies.
            node.settings(Map.of("muster.once.remember", "1m", "muster.once.most", random.pick(List.of(1, 2, 5, 100))));
        }
        return budget.applyTo(node);
    }

    private EntitySettings settings(boolean mayRemember) {
        EntitySettings settings = EntitySettings.defaults();
        if (mayRemember && random.has(Feature.REMEMBERED)) {
            settings = settings.withRemember(Remember.ENTITIES);
        }
        if (random.has(Feature.GROUP_COMMIT)) {
            settings = settings.withGroupCommit();
        }
        if (random.has(Feature.SMALL_CAPACITY)) {
            settings = settings.withCapacity(random.between(1, 2))
                    .withEvictionOrder(random.pick(List.of(EvictionOrder.values())));
        }
        if (random.has(Feature.SHORT_IDLE_TIME)) {
            settings = settings.withPassivateAfter(Duration.ofMillis(random.pick(List.of(50, 1000, 8000))));
        }
        if (random.has(Feature.FEW_HELD_MESSAGES)) {
            settings = settings.withHeldMessages(random.between(1, 3));
        }
        if (random.has(Feature.OTHER_RESTART_BACKOFF)) {
            settings =
                    settings.withRestartBackoff(Duration.ofMillis(random.pick(List.of(1, 2000))), MAX_RESTART_BACKOFF);
        }
        return settings;
    }
}
