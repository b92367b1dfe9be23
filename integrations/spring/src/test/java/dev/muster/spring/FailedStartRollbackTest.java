package dev.muster.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.sharding.cluster.release.ApplicationStart;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

@Tag("slow")
@SuppressWarnings("SameNameButDifferent") // each release has its own records of the same name
@Tag("real-time")
class FailedStartRollbackTest {
    private final AtomicInteger rings = new AtomicInteger();

    @TempDir
    private Path data;

    @Wire("Alarm")
    static final class First extends DurableEntity<First, First.Sound> {
        enum Sound {
            OFF
        }

        record Arm() implements Request<First, Void> {}

        record Ring() implements Request<First, Void> {}

        First() {
            super(Sound.OFF);
            on(
                    Arm.class,
                    arm -> save(Sound.OFF)
                            .remind("ring", Duration.ofMillis(200), new Ring())
                            .thenDone());
            on(
                    Ring.class,
                    ring -> save(Sound.OFF)
                            .remind("ring", Duration.ofMillis(200), ring)
                            .thenDone());
        }
    }

    @Wire("Alarm")
    static final class Second extends DurableEntity<Second, Second.Sound> {
        enum Sound {
            OFF,
            LOUD
        }

        record Ring() implements Request<Second, Void> {}

        Second(AtomicInteger rings) {
            super(Sound.OFF);
            on(Ring.class, ring -> {
                rings.incrementAndGet();
                return save(Sound.LOUD).thenDone();
            });
        }
    }

    @BeforeEach
    void storeAReminder() {
        try (Node node = first().start()) {
            node.entity(First.class, "a").await(new First.Arm());
        }
    }

    @Test
    void the_reminders_of_an_application_that_fails_to_start_do_not_prevent_a_rollback() {
        assertThatThrownBy(() -> runSecond(node -> {
                    await().atMost(Duration.ofSeconds(45)).until(() -> rings.get() >= 2);
                    throw new IllegalStateException("no connection to the broker");
                }))
                .hasStackTraceContaining("no connection to the broker");

        first().start().close();
    }

    @Test
    void startup_code_can_store_what_only_the_new_release_reads() {
        runSecond(node -> node.entity(Second.class, "b").await(new Second.Ring()))
                .close();

        assertThatThrownBy(() -> first().start().close()).hasMessageContaining("LOUD of Sound");
    }

    @Test
    void the_rollout_can_end_when_the_application_is_ready() {
        try (ConfigurableApplicationContext context = runSecond(node -> {})) {
            assertThat(ApplicationStart.of(context.getBean(Node.class).system()).isComplete())
                    .isTrue();
        }
    }

    private Node.Builder first() {
        return Node.named("home").data(data).shards(4).entity(First.class, First::new);
    }

    private ConfigurableApplicationContext runSecond(Consumer<Node> startupCode) {
        NodeCustomizer release = node -> node.data(data).shards(4).entity(Second.class, () -> new Second(rings));
        return new SpringApplicationBuilder(StartFailuresTest.Muster.class)
                .web(WebApplicationType.NONE)
                .initializers(context -> {
                    ApplicationRunner runner = arguments -> startupCode.accept(context.getBean(Node.class));
                    context.getBeanFactory().registerSingleton("release", release);
                    context.getBeanFactory().registerSingleton("runner", runner);
                })
                .run("--muster.cluster-name=home");
    }
}
