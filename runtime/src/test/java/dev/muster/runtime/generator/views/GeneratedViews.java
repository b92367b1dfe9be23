package dev.muster.runtime.generator.views;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Collected;
import dev.muster.runtime.Node;
import dev.muster.runtime.ViewPage;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.ViewRow;
import dev.muster.runtime.ViewStatus;
import dev.muster.runtime.ViewUnavailable;
import dev.muster.runtime.generator.GeneratedScenario;
import dev.muster.runtime.generator.LogWatcher;
import dev.muster.runtime.generator.views.Release.Row;
import dev.muster.runtime.generator.views.RowHistory.Kind;
import dev.muster.runtime.generator.views.RowHistory.State;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/** The application, the workload and the checks of one seed. An instance can be run once. */
public final class GeneratedViews implements GeneratedScenario {
    private static final int OPERATIONS = 60;

    private final Set<ViewPath> reached = EnumSet.noneOf(ViewPath.class);
    private final SplittableRandom random;
    private final PlantedFault fault;
    private final List<String> ids;
    private final boolean deletesEvents;
    private final Release first;
    private final Release second;
    private final Map<Kind, Collected<ViewPage<Row>>> watches = new EnumMap<>(Kind.class);

    /** The step at which each release first ran. Its views must contain whatever was committed before. */
    private final Map<Release, Long> declaredAt = new HashMap<>();

    private boolean hasPoison;
    private Release current;
    private Release next;
    private int lastStamp;

    /** The last step at which the release was still the one that the workload knows. */
    private long lastStepOfKnownRelease;

    private ApplicationKit app;
    private SimulatedCluster cluster;
    private SimulatedNode testNode;
    private RowHistory history;

    public GeneratedViews(long seed, PlantedFault fault) {
        this.random = new SplittableRandom(~seed);
        this.fault = fault;
        this.ids =
                IntStream.range(0, random.nextInt(2, 9)).mapToObj(n -> "e " + n).toList();
        this.deletesEvents = random.nextBoolean();
        this.hasPoison = random.nextInt(3) == 0;
        this.first = random.nextInt(3) == 0 ? new Release(1, Map.of()) : Release.of(1, 1, this::isPoisoned);
        this.second = Release.of(2, fault == PlantedFault.NOT_REBUILT ? 1 : 2, this::isPoisoned);
        this.current = first;
    }

    private boolean isPoisoned(int stamp) {
        return hasPoison && stamp % 7 == 3;
    }

    @Override
    public Node.Builder node() {
        return builderOf(first);
    }

    private Node.Builder builderOf(Release release) {
        EntitySettings journaled = drawSettings().withSnapshotEvery(random.nextInt(1, 8));
        Node.Builder builder = Node.named("generated")
                .entity(
                        Stock.class,
                        Stock::new,
                        deletesEvents ? journaled.withKeptEvents(random.nextInt(4)) : journaled)
                .entity(Shelf.class, Shelf::new, drawSettings())
                .entity(Picking.class, Picking::new);
        release.views().values().forEach(builder::view);
        return builder;
    }

    private EntitySettings drawSettings() {
        EntitySettings settings = EntitySettings.defaults();
        settings = random.nextInt(3) == 0 ? settings.withPassivateAfter(Duration.ofMillis(50)) : settings;
        return random.nextInt(3) == 0 ? settings.withGroupCommit() : settings;
    }

    @Override
    public void run(ApplicationKit kit, SimulatedCluster simulated) {
        app = kit;
        cluster = simulated;
        testNode = cluster.testNode();
        history = new RowHistory(app, ids);
        declaredAt.put(first, history.step());
        app.invariant("note the release", () -> {
            if (cluster.testNode().equals(testNode)) {
                lastStepOfKnownRelease = history.step();
            }
        });
        List<String> errors = new ArrayList<>();
        LogWatcher log = LogWatcher.install(errors::add);
        try {
            runWorkload();
        } finally {
            log.uninstall();
        }
        assertThat(errors).as("Muster must not log an internal error").isEmpty();
    }

    private void runWorkload() {
        watchAll();
        app.injectFaults();
        for (int operation = 0; operation < OPERATIONS; operation++) {
            followRelease();
            operate(List.of(Kind.values()).get(random.nextInt(3)), ids.get(random.nextInt(ids.size())));
            app.advance(Duration.ofMillis(random.nextInt(4) == 0 ? random.nextInt(3000) : random.nextInt(10)));
        }
        app.stopFaults();
        followRelease();
        if (current.views().isEmpty()) {
            switchTo(second);
        }
        app.advance(Duration.ofMinutes(20));
        requireExactRows();
        hasPoison = false;
        app.settle();
        requireExactRows();
    }

    private void operate(Kind kind, String id) {
        int choice = random.nextInt(100);
        if (choice < 45) {
            Object unused = write(kind, id);
        } else if (choice < 55) {
            Object unused = erase(kind, id);
        } else if (choice < 60) {
            Object unused =
                    app.entity(Stock.class, id).once("get " + ++lastStamp).ask(new Stock.Get());
        } else if (choice < 64) {
            changeRelease();
        } else if (choice < 80) {
            query(kind, null);
        } else {
            boolean isErasure = random.nextInt(4) == 0;
            app.await((isErasure ? erase(kind, id) : write(kind, id)).handle((reply, failure) -> true));
            followRelease();
            if (query(kind, id) && isErasure) {
                reached.add(ViewPath.INCLUDED_AN_ERASURE);
            }
        }
    }

    private CompletionStage<?> write(Kind kind, String id) {
        int stamp = ++lastStamp;
        return switch (kind) {
            case STOCK -> app.entity(Stock.class, id).once("write " + stamp).ask(new Stock.Write(stamp));
            case SHELF -> app.entity(Shelf.class, id).ask(new Shelf.Write(stamp));
            case PICKING ->
                app.entity(Picking.class, id)
                        .ask(Workflow.start(
                                new Picking.Plan(stamp, random.nextInt(6) == 0 ? 18 : random.nextInt(3), 0)));
        };
    }

    private CompletionStage<?> erase(Kind kind, String id) {
        return switch (kind) {
            case STOCK -> app.entity(Stock.class, id).ask(new Stock.Erase());
            case SHELF -> app.entity(Shelf.class, id).ask(new Shelf.Erase());
            case PICKING -> app.entity(Picking.class, id).ask(Workflow.forget());
        };
    }

    private void changeRelease() {
        Release other = current.equals(first) ? second : first;
        if (random.nextBoolean()) {
            switchTo(other);
        } else {
            next = other;
            app.nextRelease(builderOf(other));
        }
    }

    private void switchTo(Release release) {
        next = release;
        app.switchTo(builderOf(release));
        followRelease();
    }

    /** Notices that the release has changed, which an injected fault can do at any time. */
    private void followRelease() {
        if (cluster.testNode().equals(testNode)) {
            return;
        }
        testNode = cluster.testNode();
        current = next;
        if (declaredAt.containsKey(current)) {
            reached.add(ViewPath.ROLLED_BACK);
        }
        declaredAt.putIfAbsent(current, lastStepOfKnownRelease);
        watchAll();
    }

    private void watchAll() {
        watches.values().forEach(Collected::cancel);
        watches.clear();
        for (Kind kind : Kind.values()) {
            if (!current.views().isEmpty()) {
                watches.put(kind, app.collect(newestOdd(kind).watch(2)));
            }
        }
    }

    private ViewQuery<Row> all(Kind kind) {
        return app.view(current.views().get(kind));
    }

    private ViewQuery<Row> newestOdd(Kind kind) {
        return all(kind).where(Row::group).is(1).descending(Row::stamp);
    }

    /** Reads a whole view, checks each row against the history, and returns whether the view has answered. */
    private boolean query(Kind kind, String includedId) {
        if (current.views().isEmpty()) {
            return false;
        }
        Release release = current;
        long startStep = history.step();
        ViewPage<Row> page;
        try {
            boolean includes = includedId != null && fault != PlantedFault.NOT_INCLUDED;
            page = app.await((includes ? all(kind).including(includedId) : all(kind)).page(100));
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof EntityFailed) {
                assertThat(hasPoisonSince(startStep, kind, includedId))
                        .as("A query must fail only for an entity whose function throws")
                        .isTrue();
            } else {
                assertThat(failed.getCause()).isInstanceOf(ViewUnavailable.class);
                if (failed.getMessage().contains("still being built")) {
                    reached.add(ViewPath.REFUSED_DURING_A_BUILD);
                }
            }
            return false;
        }
        Map<String, Row> rows = toMap(page.rows());
        for (String id : ids) {
            boolean isIncluded = id.equals(includedId);
            Optional<Row> found = Optional.ofNullable(rows.get(id));
            List<Optional<Row>> allowed =
                    history.since(isIncluded ? startStep : declaredAt.get(release), kind, id).stream()
                            .map(state -> state.flatMap(known -> known.rowIn(release)))
                            .toList();
            if (found.isEmpty()
                    && !isIncluded
                    && page.failedEntities() > 0
                    && hasPoisonSince(declaredAt.get(release), kind, id)) {
                continue; // An entity whose function throws has no row.
            }
            assertThat(allowed)
                    .as(
                            isIncluded
                                    ? "An included row must reflect the acknowledged writes of %s [%s]"
                                    : "A page must be complete, and have only rows of committed states of %s [%s]",
                            kind,
                            id)
                    .contains(found);
            if (!allowed.get(allowed.size() - 1).equals(found)) {
                reached.add(ViewPath.PAGE_LAGGED);
            } else if (allowed.size() == 1 && found.isPresent() && !isIncluded) {
                reached.add(ViewPath.BUILT_FROM_EXISTING_ENTITIES);
            }
        }
        return true;
    }

    private boolean hasPoisonSince(long step, Kind kind, String id) {
        return kind == Kind.STOCK
                && history.since(step, kind, id).stream()
                        .flatMap(Optional::stream)
                        .anyMatch(state -> isPoisoned(state.stamp()));
    }

    private void requireExactRows() {
        for (Kind kind : Kind.values()) {
            Map<String, Row> expected = new TreeMap<>();
            List<String> failing = new ArrayList<>();
            for (String id : ids) {
                Optional<State> state = history.current(kind, id);
                if (hasPoisonSince(history.step(), kind, id)) {
                    failing.add(id);
                    reached.add(ViewPath.FUNCTION_FAILED);
                } else {
                    state.flatMap(known -> known.rowIn(current)).ifPresent(row -> expected.put(id, row));
                }
                noteRarePaths(kind, id, state);
            }
            assertThat(toMap(app.await(all(kind).page(100)).rows()))
                    .as("Every row of %s must end equal to the function of its entity's state", kind)
                    .isEqualTo(expected);
            assertThat(app.await(all(kind).count())).isEqualTo(expected.size());
            assertThat(app.await(all(kind).status()).failures())
                    .as("Exactly the entities whose function throws must be listed")
                    .extracting(ViewStatus.Failure::entityId)
                    .isEqualTo(failing);
            assertThat(watches.get(kind).latest())
                    .as("A watch must end on the current page")
                    .isEqualTo(app.await(newestOdd(kind).page(2)));
        }
    }

    private void noteRarePaths(Kind kind, String id, Optional<State> state) {
        if (kind == Kind.STOCK && state.isEmpty() && app.ids(Stock.class).contains(id)) {
            reached.add(ViewPath.STORED_ONLY_REPLIES);
        } else if (state.filter(known -> known.progress().equals("17")).isPresent()) {
            reached.add(ViewPath.RESTED_IN_A_LARGE_FAN_OUT);
        }
    }

    private static Map<String, Row> toMap(List<ViewRow<Row>> rows) {
        Map<String, Row> byId = new TreeMap<>();
        rows.forEach(row -> assertThat(byId.put(row.id(), row.value())).isNull());
        return byId;
    }

    @Override
    public List<Enum<?>> coverage() {
        return List.copyOf(reached);
    }
}
