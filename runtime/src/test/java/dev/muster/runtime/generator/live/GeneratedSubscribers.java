package dev.muster.runtime.generator.live;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.generator.GeneratedBudget;
import dev.muster.runtime.generator.GeneratedScenario;
import dev.muster.runtime.generator.LogWatcher;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/** The application and the subscribers of one seed. An instance can be run once. */
public final class GeneratedSubscribers implements GeneratedScenario {
    private final Set<LivePath> reached = EnumSet.noneOf(LivePath.class);
    private final SplittableRandom random;
    private final GeneratedBudget budget;
    private final boolean deletesEvents;
    private final Node.Builder firstRelease;
    private final LiveWorkload.Setup setup;

    public GeneratedSubscribers(long seed, PlantedFault fault) {
        random = new SplittableRandom(~seed);
        budget = new GeneratedBudget(seed, Cell.class);
        deletesEvents = random.nextBoolean();
        firstRelease = release(false);
        setup = new LiveWorkload.Setup(release(true), deletesEvents, fault, reached);
    }

    private Node.Builder release(boolean isLater) {
        EntitySettings journaled = drawSettings().withSnapshotEvery(random.nextInt(1, 6));
        return budget.applyTo(Node.named("generated"))
                .entity(
                        Ledger.class,
                        Ledger::new,
                        deletesEvents ? journaled.withKeptEvents(random.nextInt(4)) : journaled)
                .entity(Cell.class, Cell::new, drawSettings())
                .entity(Errand.class, () -> new Errand(isLater), drawSettings())
                .topics();
    }

    private EntitySettings drawSettings() {
        EntitySettings settings = EntitySettings.defaults();
        if (random.nextInt(3) == 0) {
            settings = settings.withPassivateAfter(Duration.ofMillis(random.nextBoolean() ? 50 : 8000));
        }
        if (random.nextInt(6) == 0) {
            settings = settings.withHeldMessages(random.nextInt(1, 4));
        }
        return random.nextInt(6) == 0 ? settings.withCapacity(1) : settings;
    }

    @Override
    public Node.Builder node() {
        return firstRelease;
    }

    @Override
    public void run(ApplicationKit app, SimulatedCluster cluster) {
        List<String> errors = new ArrayList<>();
        budget.watch(app, cluster);
        LogWatcher log = LogWatcher.install(errors::add);
        try {
            LiveWorkload workload = new LiveWorkload(app, cluster, setup);
            workload.run();
            workload.cancelSubscribers();
            budget.requireReleased(cluster);
        } finally {
            log.uninstall();
        }
        if (!errors.isEmpty()) {
            throw new AssertionError("Muster must not log an internal error: " + errors.get(0));
        }
    }

    @Override
    public List<Enum<?>> coverage() {
        List<Enum<?>> occurred = new ArrayList<>(reached);
        occurred.addAll(budget.reachedPaths());
        return occurred;
    }
}
