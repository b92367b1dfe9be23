package dev.muster.runtime.generator.views;

import dev.muster.runtime.View;
import dev.muster.runtime.generator.views.RowHistory.Kind;
import dev.muster.sharding.WorkflowStatus;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * The views of one release.
 *
 * @param number is part of each row, so that a row of another release stands out
 */
record Release(int number, Map<Kind, View<Release.Row>> views) {
    record Row(int release, int group, int stamp, String progress) {}

    static Release of(int number, int version, IntPredicate isPoisoned) {
        View<Row> stock = View.ofEvents("stock", Stock.class, Row.class, (id, stamp) -> {
            if (isPoisoned.test(stamp)) {
                throw new IllegalStateException("planned failure");
            }
            return rowOf(number, stamp, "");
        });
        View<Row> shelves = View.ofState("shelves", Shelf.class, Row.class, (id, stamp) -> rowOf(number, stamp, ""));
        View<Row> pickings = View.ofWorkflow(
                "pickings",
                Picking.class,
                Row.class,
                (id, plan, status) -> rowOf(number, plan.stamp(), progressOf(plan, status)));
        Map<Kind, View<Row>> views =
                new EnumMap<>(Map.of(Kind.STOCK, stock, Kind.SHELF, shelves, Kind.PICKING, pickings));
        views.replaceAll((kind, view) -> view.index(Row::group, Row::stamp).version(version));
        return new Release(number, views);
    }

    /** Leaves out every fifth stamp. */
    static Optional<Row> rowOf(int release, int stamp, String progress) {
        return stamp % 5 == 4 ? Optional.empty() : Optional.of(new Row(release, stamp % 2, stamp, progress));
    }

    static String progressOf(Picking.Plan plan, WorkflowStatus status) {
        return plan.picked() + (status.isOver() ? " over" : "");
    }
}
