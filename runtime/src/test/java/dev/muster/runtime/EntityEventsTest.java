package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class EntityEventsTest {
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1));

    @TempDir
    private Path data;

    @Test
    void events_of_an_earlier_release_are_replayed_and_read_in_the_current_schema() throws Exception {
        EventOffset before;
        try (Node node = Node.named("demo")
                .data(data)
                .entity(FirstTill.class, FirstTill::new, PATIENT)
                .start()) {
            node.entity(FirstTill.class, "north").await(new FirstTill.TakeEuros(3));
            node.entity(FirstTill.class, "north").await(new FirstTill.TakeEuros(4));
            before = read(node, FirstTill.class, EventOffset.START, 2).get(0).offset();
        }

        try (Node node = Node.named("demo")
                .data(data)
                .entity(Till.class, Till::new, PATIENT)
                .start()) {
            assertThat(node.entity(Till.class, "north").await(new Till.Take(50)))
                    .isEqualTo(750);

            List<EntityEvent<Till.Taken>> events = read(node, Till.class, EventOffset.START, 3);
            assertThat(events).extracting(EntityEvent::event).containsExactly(taken(300), taken(400), taken(50));
            assertThat(events).extracting(EntityEvent::entityId).containsOnly("north");
            assertThat(read(node, Till.class, new EventOffset(before.text()), 2))
                    .extracting(EntityEvent::event)
                    .containsExactly(taken(400), taken(50));
        }
    }

    @Test
    void events_covered_by_a_snapshot_are_deleted_except_for_the_retained_ones() throws Exception {
        EntitySettings thrifty =
                PATIENT.withSnapshotEvery(10).withKeptEvents(3).withPassivateAfter(Duration.ofMillis(50));
        try (Node node = Node.named("demo")
                .data(data)
                .entity(Till.class, Till::new, thrifty)
                .start()) {
            for (int i = 1; i <= 21; i++) {
                assertThat(node.entity(Till.class, "north").await(new Till.Take(1)))
                        .isEqualTo(i);
            }

            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(read(node, Till.class, EventOffset.START, 5))
                            .extracting(EntityEvent::sequenceNr)
                            .containsExactly(17L, 18L, 19L, 20L, 21L));

            assertThat(read(node, Till.class, EventOffset.START, 5))
                    .extracting(EntityEvent::isGap)
                    .containsExactly(true, false, false, false, false);
        }
        try (Node node = Node.named("demo")
                .data(data)
                .entity(Till.class, Till::new, PATIENT)
                .start()) {
            assertThat(node.entity(Till.class, "north").await(new Till.Take(1))).isEqualTo(22);
        }
    }

    @Test
    @Tag("slow")
    void stored_replies_survive_a_cluster_restart_and_are_not_read_as_events() throws Exception {
        try (Node node = Node.named("demo")
                .data(data)
                .entity(Till.class, Till::new, PATIENT)
                .start()) {
            assertThat(node.entity(Till.class, "north").once("bill-1").await(new Till.Take(3)))
                    .isEqualTo(3);
            node.entity(Till.class, "north").await(new Till.Take(4));
        }

        try (Node node = Node.named("demo")
                .data(data)
                .entity(Till.class, Till::new, PATIENT)
                .start()) {
            assertThat(node.entity(Till.class, "north").once("bill-1").await(new Till.Take(3)))
                    .isEqualTo(3);
            assertThat(read(node, Till.class, EventOffset.START, 2))
                    .extracting(EntityEvent::event)
                    .containsExactly(taken(3), taken(4));
        }
    }

    private static Till.Taken taken(int cents) {
        return new Till.Taken(cents);
    }

    private static <E extends EventSourcedEntity<E, S, V>, S, V> List<EntityEvent<V>> read(
            Node node, Class<E> type, EventOffset after, int count) throws Exception {
        return node.eventsOf(type)
                .after(after)
                .take(count)
                .runWith(Sink.seq(), node.system())
                .toCompletableFuture()
                .get(1, TimeUnit.MINUTES);
    }

    /** The earlier release of {@link Till}, which stores whole euros instead of cents. */
    @Wire("Till")
    static final class FirstTill extends EventSourcedEntity<FirstTill, Integer, FirstTill.EurosTaken> {
        record TakeEuros(int euros) implements Request<FirstTill, Integer> {}

        @Wire("Taken")
        record EurosTaken(int euros) {}

        FirstTill() {
            super(0);
            on(TakeEuros.class, take -> persist(new EurosTaken(take.euros())).thenReply(total -> total));
        }

        @Override
        protected Integer apply(Integer total, EurosTaken event) {
            return total + event.euros();
        }
    }

    static final class Till extends EventSourcedEntity<Till, Integer, Till.Taken> {
        record Take(int cents) implements Request<Till, Integer> {}

        @Wire(version = 2)
        record Taken(int cents) {}

        @Wire("Taken")
        record FirstTaken(int euros) {}

        Till() {
            super(0);
            upcast(FirstTaken.class, old -> new Taken(old.euros() * 100));
            on(Take.class, take -> persist(new Taken(take.cents())).thenReply(total -> total));
        }

        @Override
        protected Integer apply(Integer total, Taken event) {
            return total + event.cents();
        }
    }
}
