package dev.muster.runtime.kit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.CounterHandle;
import dev.muster.crdt.Element;
import dev.muster.crdt.ReplicatedData;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.EntityContext;
import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that replicas cost nothing while they are idle, and still do on time what is due. */
@Tag("extended")
class SimulatedReplicationTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration TIME_TO_LIVE = Duration.ofMinutes(16);

    @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
    enum Kind {
        COUNTER(data -> data.counters().get("counter").increment()),
        RESET_COUNTER(data -> {
            data.counters().get("reset").increment();
            data.counters().get("reset").delete();
        }),
        BOUNDED_COUNTER(data -> data.boundedCounters().get("seats").add(5)),
        SET(data -> {
            data.sets().get("set", Element.strings()).add("a");
            data.sets().get("set", Element.strings()).add("b");
            data.sets().get("set", Element.strings()).remove("a");
        }),
        REGISTER(data -> data.registers().get("register", Element.strings()).set("a")),
        MAP(data -> data.maps().get("map").counters().get("field").increment()),
        PRESENCE(data -> data.presence("room").join("ann", Map.of())),
        LEASED_PRESENCE(data -> data.presence("room").join("bob", Map.of(), Duration.ofDays(1))),
        DURABLE_KEY(data -> data.counters().get("durable").increment()),
        EXPIRED_KEY(data -> data.counters().get("brief").increment()),
        EXPIRING_KEY(data -> {
            data.counters().get("lasting").increment();
            data.counters().get("lasting").expireAfter(Duration.ofDays(1));
        });

        final Consumer<ReplicatedData> write;

        Kind(Consumer<ReplicatedData> write) {
            this.write = write;
        }
    }

    static final class Writer extends Entity<Writer> {
        record Write(Kind kind) implements Request<Writer, Void> {}

        record Count() implements Request<Writer, Long> {}

        private final EntityContext<Writer> context = EntityContext.of(this);

        Writer() {
            on(
                    Count.class,
                    count ->
                            reply(context.replicated().counters().get("counter").value()));
            on(Write.class, write -> {
                write.kind().write.accept(context.replicated());
                return done();
            });
        }
    }

    private static Node.Builder node() {
        return Node.named("writers")
                .durableKeys("durable")
                .expiringKeys("brief", TIME_TO_LIVE)
                .entity(Writer.class, Writer::new);
    }

    /** Counts the steps of the simulation during an hour in which the test looks at it every minute. */
    private static int countStepsOfAnHour(ApplicationKit app) {
        AtomicInteger steps = new AtomicInteger();
        app.invariant("counts the steps", steps::incrementAndGet);
        for (int minute = 0; minute < 60; minute++) {
            app.advance(Duration.ofMinutes(1));
        }
        return steps.get();
    }

    private static int countStepsWithoutData() {
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            return countStepsOfAnHour(app);
        }
    }

    @ParameterizedTest
    @EnumSource
    void the_hour_after_a_write_takes_at_most_twice_the_steps(Kind kind) {
        int stepsWithoutData = countStepsWithoutData();
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            app.replicated(); // The replicas join only once.
            app.advance(Duration.ofMinutes(1));

            app.entity(Writer.class, "w").await(new Writer.Write(kind));

            assertThat(countStepsOfAnHour(app)).isLessThanOrEqualTo(2 * stepsWithoutData);
        }
    }

    @Test
    void replicas_converge_after_faults_and_then_take_no_steps() {
        int stepsWithoutData = countStepsWithoutData();
        ApplicationKit.explore(Integer.getInteger("replication.seeds", 10), SimulatedReplicationTest::node, app -> {
            app.injectFaults();
            for (int round = 0; round < 3; round++) {
                for (Kind kind : Kind.values()) {
                    app.entity(Writer.class, "w" + app.random().nextInt(6)).tell(new Writer.Write(kind));
                    app.advance(Duration.ofMillis(app.random().nextInt(3000)));
                }
            }
            app.stopFaults();
            app.advance(HOUR.multipliedBy(2));

            assertThat(countStepsOfAnHour(app)).isEqualTo(stepsWithoutData);
            assertThat(app.replicated().counters().get("brief").value()).isZero();
            for (int index = 0; index < 6; index++) {
                assertThat(app.entity(Writer.class, "w" + index).await(new Writer.Count()))
                        .isEqualTo(app.replicated().counters().get("counter").value());
            }
        });
    }

    @Test
    void a_key_expires_on_time_in_the_middle_of_a_long_idle_period() {
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            CounterHandle brief = app.replicated().counters().get("brief");
            brief.increment();
            app.advance(Duration.ofMinutes(10));
            Instant due = app.now().plus(TIME_TO_LIVE);
            brief.increment();
            List<Instant> changes = new ArrayList<>();
            brief.subscribe(value -> changes.add(app.now()));

            app.advance(Duration.ofDays(1));

            assertThat(brief.value()).isZero();
            assertThat(changes).last().satisfies(last -> assertThat(last).isBetween(due, due.plusSeconds(120)));
        }
    }

    @Test
    void a_session_ends_on_time_in_the_middle_of_a_long_idle_period() {
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            app.entity(Writer.class, "w").await(new Writer.Write(Kind.LEASED_PRESENCE));

            app.advance(Duration.ofDays(1).minusSeconds(1));
            assertThat(app.replicated().presence("room").list()).hasSize(1);
            app.advance(Duration.ofSeconds(2));

            assertThat(app.replicated().presence("room").list()).isEmpty();
        }
    }

    @Test
    void an_entity_kit_expires_a_key_soon_after_its_clock_has_jumped() {
        EntityKit<Writer> kit = EntityKit.of(Writer::new, "w");
        kit.ask(new Writer.Write(Kind.EXPIRING_KEY));
        kit.advance(HOUR.multipliedBy(3));

        kit.advance(Duration.ofDays(365 * 200));
        kit.advance(HOUR.multipliedBy(3));

        assertThat(EntityContext.replicatedIn(kit).counters().get("lasting").value())
                .isZero();
    }

    @Test
    void a_key_expires_when_an_entity_kit_restarts_after_its_time() {
        EntityKit<Writer> kit = EntityKit.of(Writer::new, "w");
        kit.ask(new Writer.Write(Kind.EXPIRING_KEY));
        EntityContext.replicatedIn(kit).counters().get("lasting").expireAfter(Duration.ofDays(30));
        kit.advance(HOUR.multipliedBy(3));

        kit.restartAt(kit.now().plus(Duration.ofDays(31)));
        kit.advance(HOUR.multipliedBy(2));

        assertThat(EntityContext.replicatedIn(kit).counters().get("lasting").value())
                .isZero();
    }
}
