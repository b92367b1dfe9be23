package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Only a request brings an erased entity back. A {@link Meter} shows that it is back by writing on a timer. */
@Tag("extended")
class ErasureWithoutRevivalTest {
    private static final Duration TICK = Duration.ofSeconds(20);
    private static final Duration SEVERAL_TICKS = TICK.multipliedBy(4);
    private static final EntitySettings REMEMBERED = EntitySettings.defaults().withRemember(Remember.ENTITIES);

    public static final class Meter extends EventSourcedEntity<Meter, Integer, Meter.Billed> {
        public record Bill() implements Request<Meter, Void> {}

        public record Close() implements Request<Meter, Void> {}

        public record Get() implements Request<Meter, Integer> {}

        public record BillOther(String id) implements Request<Meter, Void> {}

        public record Billed() {}

        public Meter() {
            super(0);
            on(Bill.class, bill -> persist(new Billed()).thenDone());
            on(Close.class, close -> forget().thenDone());
            on(Get.class, get -> reply(state()));
            on(
                    BillOther.class,
                    other -> persist()
                            .thenSend(entity(Meter.class, other.id()), new Bill())
                            .thenDone());
        }

        @Override
        protected void onActivate() {
            timers().every("bill", TICK, new Bill());
        }

        @Override
        protected Integer apply(Integer count, Billed billed) {
            return count + 1;
        }
    }

    public static final class Approval extends Workflow<Approval, String> {
        public record Approve() implements Request<Approval, Void> {}

        public Approval() {
            waitFor("approval", Approve.class);
            forgetAfter(Duration.ZERO);
        }
    }

    private static ClusterKit.Application node(EntitySettings settings) {
        return ClusterKit.application().entity(Meter.class, Meter::new, settings);
    }

    private static EntityRef<Meter> openMeter(ClusterKit kit) {
        EntityRef<Meter> meter = kit.entity(Meter.class, "m");
        kit.await(meter.ask(new Meter.Bill()));
        return meter;
    }

    @ParameterizedTest
    @EnumSource(Remember.class)
    void subscribers_see_the_erasure_and_do_not_revive_the_entity(Remember remember) {
        try (ClusterKit kit = ClusterKit.of(node(EntitySettings.defaults().withRemember(remember)), 1)) {
            EntityRef<Meter> meter = openMeter(kit);
            var events = kit.collect(kit.eventsOf(Meter.class, "m"));
            var counts = kit.collect(meter.watch(new Meter.Get()));
            kit.advance(Duration.ofSeconds(1));

            kit.await(meter.ask(new Meter.Close()));
            kit.advance(SEVERAL_TICKS);
            kit.restart();
            kit.advance(SEVERAL_TICKS);

            assertThat(gapsOf(events.elements())).containsExactly(Update.GapReason.ERASED);
            assertThat(counts.elements()).containsExactly(1, 0);
            assertThat(kit.ids(Meter.class)).isEmpty();
        }
    }

    @Test
    void an_exposed_query_does_not_revive_the_entity() {
        ClusterKit.Application exposing = node(REMEMBERED).exposeQueries("Get");
        try (ClusterKit kit = ClusterKit.of(exposing, 1)) {
            EntityRef<Meter> meter = openMeter(kit);
            kit.await(meter.ask(new Meter.Close()));

            assertThat(kit.await(meter.ask(new Meter.Get()))).isZero();
            kit.advance(SEVERAL_TICKS);

            assertThat(kit.ids(Meter.class)).isEmpty();
        }
    }

    @Test
    void an_exposed_query_that_writes_revives_the_entity_and_keeps_its_place() {
        ClusterKit.Application exposing = ClusterKit.application()
                .entity(Programmable.class, Programmable::new, REMEMBERED)
                .exposeQueries("Note", "Notes");
        try (ClusterKit kit = ClusterKit.of(exposing, 1)) {
            EntityRef<Programmable> entity = kit.entity(Programmable.class, "dormant");
            entity.await(new Programmable.Note("old"));
            entity.await(new Programmable.Erase());

            entity.tell(new Programmable.Note("first"));
            entity.tell(new Programmable.Note("second"));

            assertThat(entity.await(new Programmable.Notes())).containsExactly("first", "second");
            assertThat(Programmable.ACTIVATIONS).filteredOn("dormant"::equals).hasSize(2);
        }
    }

    @Test
    void a_request_revives_a_watched_entity_and_makes_it_remembered() {
        try (ClusterKit kit = ClusterKit.of(node(REMEMBERED), 1)) {
            EntityRef<Meter> meter = openMeter(kit);
            kit.await(meter.ask(new Meter.Close()));
            var counts = kit.collect(meter.watch(new Meter.Get()));
            kit.advance(Duration.ofSeconds(1));

            kit.await(meter.ask(new Meter.Get()));
            kit.restart();
            kit.advance(TICK.plusSeconds(10));

            assertThat(counts.elements()).containsExactly(0, 1);
        }
    }

    @Test
    void reading_or_awaiting_an_erased_workflow_does_not_make_it_remembered() {
        AtomicInteger instances = new AtomicInteger();
        Supplier<Approval> counting = () -> {
            instances.incrementAndGet();
            return new Approval();
        };
        try (ClusterKit kit = ClusterKit.of(ClusterKit.application().entity(Approval.class, counting, REMEMBERED), 1)) {
            EntityRef<Approval> approval = kit.entity(Approval.class, "a");
            kit.await(approval.ask(Approval.start("plan")));
            kit.await(approval.ask(new Approval.Approve()));
            kit.advance(Duration.ofSeconds(5));

            assertThat(kit.await(approval.ask(Approval.status())).phase()).isEqualTo(WorkflowStatus.Phase.NEW);
            CompletionStage<WorkflowStatus> end = approval.ask(Approval.end(), Duration.ofSeconds(2));
            kit.advance(Duration.ofSeconds(5));
            assertThat(end).isCompletedExceptionally();
            instances.set(0);
            kit.restart();
            kit.advance(SEVERAL_TICKS);

            assertThat(instances).hasValue(0);
        }
    }

    @Test
    void a_late_copy_of_a_message_does_not_revive_its_receiver() {
        ClusterKit.explore(5, () -> node(REMEMBERED), kit -> {
            EntityRef<Meter> meter = openMeter(kit);
            kit.injectFaults(InjectedFault.REDELIVERY);
            for (int message = 0; message < 10; message++) {
                kit.await(kit.entity(Meter.class, "sender").ask(new Meter.BillOther("m")));
            }
            kit.advance(Duration.ofMillis(200));

            kit.await(meter.ask(new Meter.Close()));
            kit.advance(SEVERAL_TICKS);

            assertThat(kit.ids(Meter.class)).containsExactly("sender");
        });
    }

    @Test
    void an_interrupted_erasure_leaves_an_entity_either_erased_or_remembered() {
        List<Boolean> outcomesOfFailedErasures = new ArrayList<>();
        ClusterKit.explore(60, () -> node(REMEMBERED), kit -> {
            EntityRef<Meter> meter = openMeter(kit);
            kit.injectFaults(
                    InjectedFault.CRASH_BEFORE_COMMIT,
                    InjectedFault.CRASH_AFTER_COMMIT,
                    InjectedFault.STORE_FAILURE,
                    InjectedFault.UNKNOWN_WRITE_OUTCOME);
            CompletableFuture<Void> erasure = meter.ask(new Meter.Close()).toCompletableFuture();
            kit.advance(Duration.ofSeconds(10));
            kit.stopFaults();
            boolean isErased = kit.ids(Meter.class).isEmpty();

            kit.advance(SEVERAL_TICKS);
            kit.restart();
            kit.advance(SEVERAL_TICKS);

            if (isErased) {
                assertThat(kit.ids(Meter.class)).isEmpty();
            } else {
                assertThat(kit.events(Meter.class, "m")).hasSizeGreaterThan(4);
            }
            if (erasure.isCompletedExceptionally()) {
                outcomesOfFailedErasures.add(isErased);
            }
        });

        assertThat(outcomesOfFailedErasures).contains(true, false);
    }

    @Test
    void a_follower_tells_an_erasure_from_the_retention_that_follows_it() {
        EntitySettings trimming = EntitySettings.defaults().withSnapshotEvery(5).withKeptEvents(5);
        try (ClusterKit kit = ClusterKit.of(node(trimming), 1)) {
            EntityRef<Meter> meter = openMeter(kit);
            kit.await(meter.ask(new Meter.Close()));
            for (int bill = 0; bill < 30; bill++) {
                kit.await(meter.ask(new Meter.Bill()));
            }
            kit.restart();

            var events = kit.collect(kit.eventsOf(Meter.class, "m").after(1));
            kit.advance(Duration.ofSeconds(5));

            assertThat(gapsOf(events.elements())).containsExactly(Update.GapReason.ERASED, Update.GapReason.DELETED);
        }
    }

    private static List<Update.GapReason> gapsOf(List<Update<Meter.Billed>> updates) {
        return updates.stream()
                .filter(Update.Gap.class::isInstance)
                .map(update -> ((Update.Gap<Meter.Billed>) update).reason())
                .toList();
    }
}
