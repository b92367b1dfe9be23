package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.runtime.View;
import dev.muster.runtime.ViewPage;
import dev.muster.runtime.ViewQuery;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.WorkflowStatus.Phase;
import dev.muster.testkit.NodeSetup;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * One view for each kind of entity, and the requests that change, erase and read such an entity. The second
 * {@link ListingEdition} has other rows and one more index. Runs in a node's JVM.
 */
enum Listing {
    EVENTS(View.ofEvents("bins", Bin.class, Row.class, Listing::rowOfCount)) {
        @Override
        CompletableFuture<?> write(Node node, String id) {
            return ask(node.entity(Bin.class, id), new Bin.Add());
        }

        @Override
        CompletableFuture<?> erase(Node node, String id) {
            return ask(node.entity(Bin.class, id), new Bin.Erase());
        }

        @Override
        CompletableFuture<Optional<Row>> computeRow(Node node, String id, int edition) {
            return ask(node.entity(Bin.class, id), new Bin.Get()).thenApply(count -> rowOf(edition, id, count));
        }
    },
    STATES(View.ofState("racks", Rack.class, Row.class, Listing::rowOfCount)) {
        @Override
        CompletableFuture<?> write(Node node, String id) {
            return ask(node.entity(Rack.class, id), new Rack.Fill());
        }

        @Override
        CompletableFuture<?> erase(Node node, String id) {
            return ask(node.entity(Rack.class, id), new Rack.Clear());
        }

        @Override
        CompletableFuture<Optional<Row>> computeRow(Node node, String id, int edition) {
            return ask(node.entity(Rack.class, id), new Rack.Read()).thenApply(count -> rowOf(edition, id, count));
        }
    },
    WORKFLOWS(View.ofWorkflow("purchases", Purchase.class, Row.class, Listing::rowOfPurchase)) {
        @Override
        CompletableFuture<?> write(Node node, String id) {
            return ask(node.entity(Purchase.class, id), Purchase.start(planOf(id)));
        }

        /** Fails unless the purchase has finished. */
        @Override
        CompletableFuture<?> erase(Node node, String id) {
            return ask(node.entity(Purchase.class, id), Purchase.forget());
        }

        @Override
        CompletableFuture<Optional<Row>> computeRow(Node node, String id, int edition) {
            return ask(node.entity(Purchase.class, id), Purchase.status())
                    .thenApply(status -> rowOf(edition, id, planOf(id), status));
        }
    };

    /** Entities with this prefix have a row whatever their state. */
    static final String KEPT = "kept-";

    /** While this file exists, the second edition cannot compute the rows of {@link #SLOW_ID}, or finish a build. */
    static final Path BUILD_HOLD = Path.of("target", "listings.hold").toAbsolutePath();

    private static final String SLOW_ID = KEPT + 0;
    private static final int PAGE_SIZE = 25;

    @SuppressWarnings("ImmutableEnumChecker") // A view is immutable.
    private final View<Row> view;

    /** The group depends only on the id, so paging by it returns each entity once, even while they change. */
    record Row(int edition, int group, String state) implements Serializable {}

    /** Registers the entities, the workflow with its limit, and the views. */
    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new Purchase.Setup().prepare(name, node);
            node.profile(Profile.LAN).shards(8).entity(Bin.class, Bin::new).entity(Rack.class, Rack::new);
            for (Listing listing : values()) {
                node.view(listing.view);
            }
        }
    }

    /** Counts its events. */
    static final class Bin extends EventSourcedEntity<Bin, Integer, Bin.Added> {
        record Add() implements Request<Bin, Void> {}

        record Erase() implements Request<Bin, Void> {}

        record Get() implements Request<Bin, Integer> {}

        record Added() {}

        Bin() {
            super(0);
            on(Add.class, add -> persist(new Added()).thenDone());
            on(Erase.class, erase -> forget().thenDone());
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Integer apply(Integer count, Added event) {
            return count + 1;
        }
    }

    /** Counts its writes. */
    static final class Rack extends DurableEntity<Rack, Integer> {
        record Fill() implements Request<Rack, Void> {}

        record Clear() implements Request<Rack, Void> {}

        record Read() implements Request<Rack, Integer> {}

        Rack() {
            super(0);
            on(Fill.class, add -> save(state() + 1).thenDone());
            on(Clear.class, erase -> forget().thenDone());
            on(Read.class, get -> reply(state()));
        }
    }

    Listing(View<Row> unindexed) {
        View<Row> byGroup = unindexed.index(Row::group);
        this.view = ListingEdition.number() == 1
                ? byGroup
                : byGroup.index(Row::state).version(2);
    }

    abstract CompletableFuture<?> write(Node node, String id);

    abstract CompletableFuture<?> erase(Node node, String id);

    /** Asks the entity itself for its state, and returns the row that an edition must have for it. */
    abstract CompletableFuture<Optional<Row>> computeRow(Node node, String id, int edition);

    ViewQuery<Row> query(Node node) {
        return node.view(view);
    }

    /** Reads all pages, and returns the rows by id. */
    Map<String, Row> readRows(Node node) {
        Map<String, Row> rows = new TreeMap<>();
        for (Optional<String> token = Optional.of(""); token.isPresent(); ) {
            ViewPage<Row> page = query(node)
                    .ascending(Row::group)
                    .after(token.get())
                    .page(PAGE_SIZE)
                    .toCompletableFuture()
                    .join();
            page.rows().forEach(row -> {
                if (rows.put(row.id(), row.value()) != null) {
                    throw new AssertionError(this + " lists " + row.id() + " twice");
                }
            });
            token = page.next();
        }
        return rows;
    }

    private static Optional<Row> rowOfCount(String id, int count) {
        waitWhileHeld(id);
        return rowOf(ListingEdition.number(), id, count);
    }

    private static Optional<Row> rowOfPurchase(String id, Purchase.Plan plan, WorkflowStatus status) {
        waitWhileHeld(id);
        return rowOf(ListingEdition.number(), id, plan, status);
    }

    /** Each edition leaves out other counts. */
    private static Optional<Row> rowOf(int edition, String id, int count) {
        boolean isListed = count > 0 && (id.startsWith(KEPT) || count % 4 != edition + 1);
        return isListed ? Optional.of(new Row(edition, groupOf(id), "count " + count)) : Optional.empty();
    }

    private static Optional<Row> rowOf(int edition, String id, Purchase.Plan plan, WorkflowStatus status) {
        return status.phase() == Phase.NEW
                ? Optional.empty()
                : Optional.of(new Row(edition, groupOf(id), plan.customer() + " " + status.phase()));
    }

    private static void waitWhileHeld(String id) {
        while (ListingEdition.number() == 2 && id.equals(SLOW_ID) && Files.exists(BUILD_HOLD)) {
            LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
        }
    }

    private static int groupOf(String id) {
        return Math.floorMod(id.hashCode(), 7);
    }

    private static Purchase.Plan planOf(String id) {
        return new Purchase.Plan("customer-" + groupOf(id), groupOf(id) == 0);
    }

    private static <E extends Entity<E>, R> CompletableFuture<R> ask(EntityRef<E> entity, Request<E, R> request) {
        return LedgerRequests.untilDone(entity, request);
    }
}
