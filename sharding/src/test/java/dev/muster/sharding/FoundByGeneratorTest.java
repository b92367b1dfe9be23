package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The smallest forms of faults that {@code GeneratedApplicationsTest} has found. */
@Tag("extended")
class FoundByGeneratorTest {
    public static final class Tally extends EventSourcedEntity<Tally, Integer, Tally.Added> {
        public record Add() implements Request<Tally, Integer> {}

        public record Erase() implements Request<Tally, Void> {}

        public record AddLater() implements Request<Tally, Void> {}

        public record Added() {}

        private final int step;
        private final Consumer<String> onActivated;

        Tally(int step, Consumer<String> onActivated) {
            super(0);
            this.step = step;
            this.onActivated = onActivated;
            applyVersion(step);
            on(Add.class, add -> persist(new Added()).thenReply(total -> total));
            on(Erase.class, erase -> forget().thenDone());
            on(
                    AddLater.class,
                    later -> persist(new Added())
                            .remind("add", Duration.ofHours(1), new Add())
                            .thenDone());
        }

        @Override
        protected void onActivate() {
            onActivated.accept(id());
        }

        @Override
        protected Integer apply(Integer total, Added event) {
            return total + step;
        }
    }

    private static ClusterKit.Application tallies(int step) {
        return ClusterKit.application()
                .entity(
                        Tally.class,
                        () -> new Tally(step, id -> {}),
                        EntitySettings.defaults().withSnapshotEvery(1));
    }

    @Test
    void an_entity_that_was_erased_and_reused_rebuilds_its_state_from_the_events_since() {
        try (ClusterKit app = ClusterKit.of(tallies(1), 1)) {
            EntityRef<Tally> tally = app.entity(Tally.class, "t");
            tally.await(new Tally.Add());
            tally.await(new Tally.Erase());
            tally.await(new Tally.Add());
            tally.await(new Tally.Add());
            app.settle();

            app.switchTo(tallies(10));

            assertThat(app.entity(Tally.class, "t").await(new Tally.Add())).isEqualTo(30);
        }
    }

    /** The next owner may already have looked for the schedule, and would then never fire the reminder. */
    @Test
    void a_write_does_not_start_if_the_lease_expires_while_its_wakeup_is_being_stored() {
        try (ClusterKit app = ClusterKit.of(tallies(1), 1)) {
            SimulatedCluster cluster = app.cluster();
            cluster.store().addJournalListener(firstCommit -> cluster.setLeaseCheck(node -> false));

            assertThatThrownBy(() -> app.entity(Tally.class, "t").await(new Tally.AddLater()))
                    .isInstanceOf(NotOwner.class);

            assertThat(app.events(Tally.class, "t")).isEmpty();
        }
    }

    @Test
    @SuppressWarnings("FutureReturnValueIgnored") // The request only has to reach the paused node.
    void a_replaced_node_does_not_put_an_erased_entity_back_on_the_remembered_list() {
        EntitySettings remembered = EntitySettings.defaults().withRemember(Remember.ENTITIES);

        ClusterKit.explore(
                20,
                ArrayList<String>::new,
                activated ->
                        ClusterKit.application().entity(Tally.class, () -> new Tally(1, activated::add), remembered),
                (activated, app) -> {
                    SimulatedCluster cluster = app.cluster();
                    app.injectFaults(InjectedFault.PAUSE);
                    int count = 0;
                    while (count < 100 && cluster.faults().injected().isEmpty()) {
                        app.entity(Tally.class, "t" + ++count).ask(new Tally.Add());
                        app.advance(Duration.ofMillis(100));
                    }
                    app.stopFaults();
                    cluster.scheduler()
                            .runUntil(
                                    () -> !cluster.replacedNodes().isEmpty(),
                                    Duration.ofSeconds(20).toNanos());
                    app.entity(Tally.class, "t" + count).await(new Tally.Erase());
                    app.settle();
                    activated.clear();

                    app.restart();
                    app.advance(Duration.ofSeconds(10));

                    assertThat(activated).doesNotContain("t" + count);
                });
    }
}
