package dev.muster.sharding.cluster.release;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Wire;
import dev.muster.sharding.cluster.release.ReleaseSimulation.Fault;
import dev.muster.sharding.cluster.release.ReleaseSimulation.Release;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Simulates nodes of three releases that join, leave and store events. Every node must either be able to read all
 * stored data or refuse to serve.
 */
@SuppressWarnings("SameNameButDifferent") // releases of one entity use the same names
@Tag("extended")
class ReleaseManagerTest {
    private static final int SEEDS = 1_000;
    private static final int STEPS = 400;

    private static final List<Release> RELEASES = List.of(
            new Release(
                    TestProtocols.of(EntityType.of(First.class, First::new)),
                    List.of(() -> new First.Added(1, First.Means.CASH))),
            new Release(
                    TestProtocols.of(EntityType.of(Second.class, Second::new)),
                    List.of(() -> new Second.Added(1, Second.Means.CARD, "me"), Second.Emptied::new)),
            new Release(
                    TestProtocols.of(EntityType.of(Third.class, Third::new)),
                    List.of(() -> new Third.Added(2.5, Second.Means.CARD), Third.Emptied::new)));

    @Wire("Purse")
    static final class First extends EventSourcedEntity<First, Long, First.Added> {
        record Get() implements Request<First, Long> {}

        enum Means {
            CASH
        }

        record Added(long cents, Means means) {}

        First() {
            super(0L);
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Long apply(Long total, Added event) {
            return total + event.cents();
        }
    }

    @Wire("Purse")
    static final class Second extends EventSourcedEntity<Second, Long, Second.Event> {
        record Get() implements Request<Second, Long> {}

        sealed interface Event {}

        enum Means {
            CASH,
            CARD
        }

        record Added(long cents, Means means, String by) implements Event {}

        record Emptied() implements Event {}

        Second() {
            super(0L);
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Long apply(Long total, Event event) {
            return event instanceof Added added ? total + added.cents() : 0L;
        }
    }

    /** A release that supports fractional cents, but still stores whole cents while other releases are serving. */
    @Wire("Purse")
    static final class Third extends EventSourcedEntity<Third, Double, Third.Event> {
        record Get() implements Request<Third, Double> {}

        sealed interface Event {}

        @Wire(version = 2)
        record Added(double cents, Second.Means means) implements Event {}

        @Wire("Added")
        record FirstAdded(long cents, Second.Means means) {}

        record Emptied() implements Event {}

        Third() {
            super(0.0);
            upcast(FirstAdded.class, added -> new Added(added.cents(), added.means()));
            downcast(Added.class, FirstAdded.class, added -> new FirstAdded(Math.round(added.cents()), added.means()));
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Double apply(Double total, Event event) {
            return event instanceof Added added ? total + added.cents() : 0.0;
        }
    }

    @Test
    @Tag("slow")
    void every_serving_node_can_read_all_stored_data_but_the_new_events_of_a_rollout() {
        int settled = 0;
        int refused = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            ReleaseSimulation world = run(seed, Fault.NONE);
            settled += world.settled;
            refused += world.refused;
        }
        assertThat(settled).as("rollouts that came to their end").isGreaterThan(SEEDS / 10);
        assertThat(refused).as("nodes that came too late").isGreaterThan(SEEDS / 10);
    }

    @ParameterizedTest
    @EnumSource(value = Fault.class, mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void disabling_any_rule_makes_some_node_hit_unreadable_data(Fault fault) {
        int found = 0;
        for (int seed = 0; seed < SEEDS && found == 0; seed++) {
            try {
                run(seed, fault);
            } catch (UnserializableMessage unreadable) {
                found++;
            }
        }
        assertThat(found).isPositive();
    }

    private static ReleaseSimulation run(int seed, Fault fault) {
        ReleaseSimulation world = new ReleaseSimulation(RELEASES, new Random(seed), fault);
        for (int step = 0; step < STEPS; step++) {
            world.step();
        }
        return world;
    }
}
