package dev.muster.runtime;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.entities.storage.PatchedState;
import dev.muster.entities.storage.StoredState;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.store.NodeStore;
import dev.muster.runtime.store.StoreReaders;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.ForEachStep;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowAction;
import dev.muster.sharding.WorkflowResult;
import dev.muster.sharding.WorkflowStatus.Phase;
import dev.muster.sharding.bridge.StoredEntityInspectors;
import dev.muster.sharding.testkit.simulation.SimulatedStore;
import dev.muster.workflows.saga.WorkflowState;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("extended")
class FanOutStorageTest {
    private static final String RECORD_ID = "Batch|b";
    private static final String LOG_ID = PatchedState.logIdOf(RECORD_ID);

    public enum Kind {
        CALL,
        ASK,
        CHILD
    }

    public record Plan(Kind kind, boolean fails, List<String> items, List<String> results) {
        static Plan of(Kind kind, boolean fails, int count) {
            return new Plan(
                    kind,
                    fails,
                    IntStream.range(0, count).mapToObj(i -> "item-" + i).toList(),
                    List.of());
        }

        Plan withResult(String result) {
            return new Plan(
                    kind,
                    fails,
                    items,
                    Stream.concat(results.stream(), Stream.of(result)).toList());
        }
    }

    public static final class Stock extends DurableEntity<Stock, Integer> {
        public record Change(int by) implements Request<Stock, Void> {}

        public Stock() {
            super(0);
            on(Change.class, change -> save(state() + change.by()).thenDone());
        }
    }

    public static final class Part extends Workflow<Part, String> {
        public Part() {
            step("take", item -> ask(Stock.class, item, new Stock.Change(1)))
                    .undo(item -> ask(Stock.class, item, new Stock.Change(-1)));
        }
    }

    public static final class Batch extends Workflow<Batch, Plan> {
        public Batch(Function<String, CompletionStage<Void>> service, int fanOuts, Kind kind) {
            for (int i = 0; i < fanOuts; i++) {
                ForEachStep<Plan, String, ?> each = forEach(
                                "each" + i, Plan::items, item -> item, (plan, item) -> run(service, plan, item))
                        .keep((plan, item, result) -> plan.withResult("result of " + item));
                if (kind == Kind.ASK) {
                    each.undo((plan, item) -> ask(Stock.class, "all", new Stock.Change(-1)));
                }
                step("after" + i, plan -> ask(Stock.class, "other", new Stock.Change(1)));
            }
            step("check", plan -> plan.fails() ? refuse("no") : nothing());
        }

        private WorkflowAction<?> run(Function<String, CompletionStage<Void>> service, Plan plan, String item) {
            return switch (plan.kind()) {
                case CALL -> call(key -> service.apply(item));
                case ASK -> ask(Stock.class, "all", new Stock.Change(1));
                case CHILD -> child(Part.class, item);
            };
        }
    }

    private static Node.Builder node(Function<String, CompletionStage<Void>> service, int fanOuts, Kind kind) {
        return Node.named("batches")
                .entity(Batch.class, () -> new Batch(service, fanOuts, kind))
                .entity(Part.class, Part::new)
                .entity(Stock.class, Stock::new);
    }

    private static Node.Builder node(int fanOuts, Kind kind) {
        return node(item -> completedFuture(null), fanOuts, kind);
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"CALL,false", "ASK,false", "CHILD,false", "ASK,true", "CHILD,true"})
    void the_bytes_per_item_do_not_grow_up_to_1000_items(Kind kind, boolean fails) {
        long small = bytesPerItem(Plan.of(kind, fails, 250));
        long medium = bytesPerItem(Plan.of(kind, fails, 500));
        long large = bytesPerItem(Plan.of(kind, fails, 1000));

        System.out.printf("%s, undone %s: %d, %d and %d bytes per item%n", kind, fails, small, medium, large);
        assertThat(List.of(medium, large)).allMatch(bytes -> bytes < small * 1.25);
    }

    @Test
    void four_times_as_many_calls_write_about_four_times_as_many_bytes() {
        long small = bytesPerItem(Plan.of(Kind.CALL, false, 50));

        assertThat(bytesPerItem(Plan.of(Kind.CALL, false, 200))).isLessThan(small * 5 / 4);
    }

    @Test
    void a_small_fan_out_has_no_patch_log() {
        try (ApplicationKit app = ApplicationKit.of(node(1, Kind.CALL), 1)) {
            runToEnd(app, Plan.of(Kind.CALL, false, 15));

            assertThat(storeOf(app).dataOf(LOG_ID).highestSequenceNr()).isZero();
        }
    }

    @Test
    void the_kit_shows_the_results_that_only_patches_contain() {
        try (ApplicationKit app = ApplicationKit.of(node(FanOutStorageTest::blockLastItem, 1, Kind.CALL), 1)) {
            app.entity(Batch.class, "b").await(Batch.start(Plan.of(Kind.CALL, false, 48)));
            app.advance(Duration.ofSeconds(5));

            Plan stored = (Plan) ((WorkflowState<?>) app.state(Batch.class, "b")).currentPlan();

            assertThat(storeOf(app).dataOf(LOG_ID).journal()).isNotEmpty();
            assertThat(stored.results()).hasSize(47);
            assertThat(app.ids(Batch.class)).containsExactly("b");
        }
    }

    @Test
    void a_recovery_during_a_fan_out_does_not_rewrite_the_state() {
        try (ApplicationKit app = ApplicationKit.of(node(FanOutStorageTest::blockLastItem, 1, Kind.CALL), 1)) {
            app.entity(Batch.class, "b").await(Batch.start(Plan.of(Kind.CALL, false, 48)));
            app.advance(Duration.ofSeconds(5));
            Object checkpoint = storeOf(app).dataOf(RECORD_ID).stateRecord().orElseThrow();

            app.restart();
            app.entity(Batch.class, "b").await(Batch.status());

            assertThat(storeOf(app).dataOf(RECORD_ID).stateRecord()).containsSame(checkpoint);
        }
    }

    @Test
    void an_erased_id_can_run_another_fan_out() {
        try (ApplicationKit app = ApplicationKit.of(node(1, Kind.ASK), 1)) {
            runToEnd(app, Plan.of(Kind.ASK, false, 20));
            app.entity(Batch.class, "b").await(Batch.forget());

            assertThat(runToEnd(app, Plan.of(Kind.ASK, false, 17)).plan().results())
                    .hasSize(17);
            assertNoPatchLog(app);
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource(Kind.class)
    void consecutive_fan_outs_apply_each_item_once_under_faults(Kind kind) {
        Map<InjectedFault, Long> faults = ApplicationKit.explore(20, () -> node(2, kind), app -> {
            Plan plan = Plan.of(kind, app.seed() % 2 == 0, 18);
            app.entity(Batch.class, "b").await(Batch.start(plan));
            app.injectFaults();
            app.advance(Duration.ofMinutes(5));
            app.stopFaults();
            app.settle();

            WorkflowResult<Plan> result = app.entity(Batch.class, "b").await(Batch.awaitResult());
            assertThat(result.status().phase()).isEqualTo(plan.fails() ? Phase.UNDONE : Phase.DONE);
            assertThat(result.plan().results()).containsExactlyInAnyOrderElementsOf(resultsOfTwoFanOuts(plan));
            if (kind != Kind.CALL) {
                assertThat(app.state(Stock.class, kind == Kind.ASK ? "all" : "item-7"))
                        .isEqualTo(plan.fails() ? 0 : kind == Kind.ASK ? 36 : 2);
            }
            assertNoPatchLog(app);
        });

        assertThat(faults).containsKeys(InjectedFault.CRASH_AFTER_COMMIT, InjectedFault.UNKNOWN_WRITE_OUTCOME);
    }

    @Test
    @Tag("slow")
    @Tag("real-time")
    void a_fan_out_continues_after_a_restart_on_sqlite(@TempDir Path directory) {
        assertContinuesAfterRestart(builder -> builder.data(directory));
    }

    @Test
    @Tag("slow")
    @Tag("real-time")
    void a_fan_out_continues_after_a_restart_on_postgresql() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        String url = PostgresqlServer.shared().createDatabase();

        assertContinuesAfterRestart(builder -> builder.postgresql(url));
    }

    private static void assertContinuesAfterRestart(Function<Node.Builder, Node.Builder> withStore) {
        Plan plan = Plan.of(Kind.CALL, false, 43);
        try (Node node = withStore
                .apply(node(FanOutStorageTest::blockLastItem, 2, Kind.CALL))
                .start()) {
            node.entity(Batch.class, "b").await(Batch.start(plan));
            await().atMost(Duration.ofSeconds(60)).until(() -> countStoredResults(node) == 42);
        }
        Set<String> called = ConcurrentHashMap.newKeySet();
        List<String> repeated = new ArrayList<>();
        Function<String, CompletionStage<Void>> service = item -> {
            synchronized (repeated) {
                if (!called.add(item)) {
                    repeated.add(item);
                }
            }
            return completedFuture(null);
        };

        try (Node node = withStore.apply(node(service, 2, Kind.CALL)).start()) {
            node.entity(Batch.class, "b").await(Batch.status());
            await().atMost(Duration.ofSeconds(90)).until(() -> countStoredResults(node) == 86);
            WorkflowResult<Plan> result = node.entity(Batch.class, "b").await(Batch.awaitResult());

            assertThat(result.plan().results()).containsExactlyInAnyOrderElementsOf(resultsOfTwoFanOuts(plan));
            assertThat(repeated).containsExactly("item-39");
            try (StoreReader reader = NodeStore.open(node.system()).openReader()) {
                List<Object> patches = new ArrayList<>();
                long highest = reader.readHighestSequenceNr(LOG_ID);
                reader.replay(LOG_ID, 1, highest, patches::add);
                assertThat(highest).isPositive();
                assertThat(patches).isEmpty();
            }
        }
    }

    private static int countStoredResults(Node node) {
        try (StoreReader reader = NodeStore.open(node.system()).openReader()) {
            Object stored = StoreReaders.readCurrentState(reader, RECORD_ID)
                    .orElseThrow()
                    .value();
            return StoredEntityInspectors.of(node.system())
                    .forType("Batch")
                    .inspectState(stored)
                    .json()
                    .path("changed")
                    .path("results")
                    .size();
        }
    }

    private static CompletionStage<Void> blockLastItem(String item) {
        return item.equals("item-39") ? new CompletableFuture<>() : completedFuture(null);
    }

    private static List<String> resultsOfTwoFanOuts(Plan plan) {
        return Stream.concat(plan.items().stream(), plan.items().stream())
                .map(item -> "result of " + item)
                .toList();
    }

    /** Counts everything that the application writes, including the children and the receivers. */
    private static long bytesPerItem(Plan plan) {
        try (ApplicationKit app = ApplicationKit.of(node(1, plan.kind()), 1)) {
            WorkflowResult<Plan> result = runToEnd(app, plan);

            assertThat(result.status().phase()).isEqualTo(plan.fails() ? Phase.UNDONE : Phase.DONE);
            assertThat(result.plan().results()).hasSameSizeAs(plan.items());
            assertNoPatchLog(app);
            return storeOf(app).bytesWritten() / plan.items().size();
        }
    }

    private static WorkflowResult<Plan> runToEnd(ApplicationKit app, Plan plan) {
        app.entity(Batch.class, "b").await(Batch.start(plan));
        app.settle();
        return app.entity(Batch.class, "b").await(Batch.awaitResult());
    }

    private static void assertNoPatchLog(ApplicationKit app) {
        SimulatedStore store = storeOf(app);
        assertThat(store.dataOf(LOG_ID).highestSequenceNr()).isPositive();
        assertThat(store.dataOf(LOG_ID).journal()).isEmpty();
        assertThat(((StoredState) store.dataOf(RECORD_ID).stateRecord().orElseThrow()).checkpoint())
                .isNull();
    }

    private static SimulatedStore storeOf(ApplicationKit app) {
        return app.run().cluster().store();
    }
}
