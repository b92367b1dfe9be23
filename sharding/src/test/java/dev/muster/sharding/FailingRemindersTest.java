package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A reminder whose handler throws fires again later and does not delay other reminders. */
@Tag("real-time")
class FailingRemindersTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final AtomicBoolean IS_MENDED = new AtomicBoolean();

    private static ActorTestKit node;
    private static Sharding sharding;

    /** Its state lists the reminders that have fired. */
    private static final class Alarm extends DurableEntity<Alarm, List<String>> {
        record Arm(List<String> names) implements Request<Alarm, Void> {}

        record Ring(String name) implements Request<Alarm, Void> {}

        record Rung() implements Request<Alarm, List<String>> {}

        Alarm() {
            super(List.of());
            on(Arm.class, arm -> {
                Persisted<List<String>> all = save(state());
                for (String name : arm.names()) {
                    all = all.remind(name, Duration.ofMillis(50L * arm.names().indexOf(name) + 1), new Ring(name));
                }
                return all.thenDone();
            });
            on(Ring.class, ring -> {
                if (ring.name().startsWith("broken") || (ring.name().equals("mended") && !IS_MENDED.get())) {
                    throw new IllegalStateException("a bug");
                }
                return save(Stream.concat(state().stream(), Stream.of(ring.name()))
                                .toList())
                        .thenDone();
            });
            on(Rung.class, asked -> reply(state()));
        }
    }

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        node = TestNode.start(snapshots, Map.of());
        sharding = Sharding.start(
                node.system(),
                List.of(new EntityType<>(Alarm.class, Alarm::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(2));
    }

    @AfterAll
    static void stop() {
        node.shutdownTestKit();
    }

    @Test
    void later_reminders_fire_in_order_although_earlier_ones_throw() {
        EntityRef<Alarm> alarm = sharding.entity(Alarm.class, "some broken");

        alarm.await(new Alarm.Arm(List.of("broken 1", "tea", "broken 2", "lunch", "dinner")));

        awaitRung(alarm, "tea", "lunch", "dinner");
    }

    @Test
    @Tag("chaos") // Takes about 30 seconds.
    void a_reminder_whose_handler_threw_fires_again() {
        EntityRef<Alarm> alarm = sharding.entity(Alarm.class, "mended");
        alarm.await(new Alarm.Arm(List.of("mended", "tea")));
        awaitRung(alarm, "tea");

        IS_MENDED.set(true);

        awaitRung(alarm, "tea", "mended");
    }

    private static void awaitRung(EntityRef<Alarm> alarm, String... names) {
        await().atMost(PATIENCE)
                .ignoreExceptionsInstanceOf(EntityException.class)
                .untilAsserted(() -> assertThat(alarm.await(new Alarm.Rung())).containsExactly(names));
    }
}
