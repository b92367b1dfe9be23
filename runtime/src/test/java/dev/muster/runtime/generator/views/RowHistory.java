package dev.muster.runtime.generator.views;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.generator.views.Release.Row;
import dev.muster.workflows.saga.WorkflowState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What each entity's committed state has been after each step. It reads the store, and no code of the views. */
final class RowHistory {
    enum Kind {
        STOCK,
        SHELF,
        PICKING
    }

    /** The parts of a state that a row depends on. */
    record State(int stamp, String progress) {
        Optional<Row> rowIn(Release release) {
            return Release.rowOf(release.number(), stamp, progress);
        }
    }

    private record Key(Kind kind, String id) {}

    private record Version(long sinceStep, Optional<State> state) {}

    private final ApplicationKit app;
    private final List<String> ids;
    private final Map<Key, List<Version>> versions = new HashMap<>();
    private long step;

    RowHistory(ApplicationKit app, List<String> ids) {
        this.app = app;
        this.ids = ids;
        record();
        app.invariant("record the committed states", this::record);
    }

    long step() {
        return step;
    }

    Optional<State> current(Kind kind, String id) {
        List<Version> known = versions.get(new Key(kind, id));
        return known.get(known.size() - 1).state();
    }

    /** Returns the states that an entity has had at a step or later. */
    List<Optional<State>> since(long firstStep, Kind kind, String id) {
        List<Version> known = versions.get(new Key(kind, id));
        int first = known.size() - 1;
        while (first > 0 && known.get(first).sinceStep() > firstStep) {
            first--;
        }
        return known.subList(first, known.size()).stream().map(Version::state).toList();
    }

    private void record() {
        step++;
        List<String> shelves = app.ids(Shelf.class);
        for (String id : ids) {
            add(Kind.STOCK, id, app.events(Stock.class, id).isEmpty() ? null : stampOf(app.state(Stock.class, id)));
            add(Kind.SHELF, id, shelves.contains(id) ? stampOf(app.state(Shelf.class, id)) : null);
            WorkflowState<?> workflow = (WorkflowState<?>) app.state(Picking.class, id);
            add(
                    Kind.PICKING,
                    id,
                    workflow.currentPlan() instanceof Picking.Plan plan
                            ? new State(
                                    plan.stamp(),
                                    plan.picked() + (workflow.progress().isFinished() ? " over" : ""))
                            : null);
        }
    }

    private static State stampOf(Object state) {
        return new State((Integer) state, "");
    }

    private void add(Kind kind, String id, State state) {
        List<Version> known = versions.computeIfAbsent(new Key(kind, id), key -> new ArrayList<>());
        if (known.isEmpty() || !known.get(known.size() - 1).state().equals(Optional.ofNullable(state))) {
            known.add(new Version(step, Optional.ofNullable(state)));
        }
    }
}
