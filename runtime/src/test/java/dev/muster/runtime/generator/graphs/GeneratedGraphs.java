package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.generator.GeneratedBudget;
import dev.muster.runtime.generator.GeneratedScenario;
import dev.muster.runtime.generator.LogWatcher;
import dev.muster.runtime.generator.graphs.Graph.Release;
import dev.muster.runtime.generator.graphs.GraphWorkflow.Child;
import dev.muster.runtime.generator.graphs.GraphWorkflow.Grandchild;
import dev.muster.runtime.generator.graphs.GraphWorkflow.Root;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** The workflow graphs and the workload of one seed. */
public final class GeneratedGraphs implements GeneratedScenario {
    private final List<Graph> graphs;
    private final GeneratedBudget budget;
    private final Ledger ledger;
    private final FakeService service;
    private final GraphWorkload.Releases releases;

    /** The release that has most recently created a workflow, which a node does for each type when it starts. */
    private Release running = Release.FIRST;

    /** Generates the application of a seed. */
    public GeneratedGraphs(long seed) {
        Dice dice = new Dice(seed, "graphs");
        Ledger.Severity severity = dice.chance(0.65)
                ? Ledger.Severity.FAULTS
                : dice.chance(0.8) ? Ledger.Severity.RESTARTS_ONLY : Ledger.Severity.FAULTLESS;
        boolean isLarge = dice.chance(0.04);
        graphs = IntStream.range(0, GraphWorkflow.TYPES.size())
                .mapToObj(level -> new GraphGenerator(dice, level, isLarge && level == 0)
                        .generate(severity != Ledger.Severity.FAULTLESS))
                .toList();
        budget = new GeneratedBudget(seed, Receiver.class);
        ledger = new Ledger(seed, graphs, severity);
        service = new FakeService(ledger);
        EntitySettings settings = dice.chance(0.25)
                ? EntitySettings.defaults().withPassivateAfter(Duration.ofSeconds(dice.pick(List.of(1, 8))))
                : EntitySettings.defaults();
        releases = new GraphWorkload.Releases(release -> build(release, settings), () -> running, isLarge);
    }

    @Override
    public Node.Builder node() {
        return releases.builders().apply(Release.FIRST);
    }

    @Override
    public List<Enum<?>> coverage() {
        List<Enum<?>> occurred = new ArrayList<>(ledger.reachedPaths());
        occurred.addAll(budget.reachedPaths());
        return occurred;
    }

    @Override
    public void run(ApplicationKit app, SimulatedCluster cluster) {
        service.attach(cluster.scheduler());
        cluster.trace().addNote("test", () -> "declares " + graphs);
        budget.watch(app, cluster);
        LogWatcher log =
                LogWatcher.install(text -> ledger.require(false, "Muster must not log an internal error", text));
        try {
            new GraphWorkload(app, cluster, ledger, releases).run();
            app.settle();
            budget.requireReleased(cluster);
        } finally {
            log.uninstall();
        }
    }

    private Node.Builder build(Release release, EntitySettings settings) {
        return budget.applyTo(Node.named("graphs"))
                .entity(Receiver.class, () -> new Receiver(ledger))
                .entity(Child.class, () -> new Child(ledger, service, release), settings)
                .entity(Grandchild.class, () -> new Grandchild(ledger, service, release), settings)
                .entity(
                        Root.class,
                        () -> {
                            running = release;
                            return new Root(ledger, service, release);
                        },
                        settings);
    }
}
