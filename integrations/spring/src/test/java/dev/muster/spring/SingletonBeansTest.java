package dev.muster.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.CronSchedule;
import dev.muster.runtime.EntityContext;
import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.spring.settings.TestProperties;
import dev.muster.spring.test.AutoConfigureTestNode;
import java.time.Duration;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

@Tag("extended")
class SingletonBeansTest {
    @EntityComponent
    static final class Clock extends Entity<Clock> {
        record Ring() implements Request<Clock, Void> {}

        private final EntityContext<Clock> context = EntityContext.of(this);

        Clock() {
            on(Ring.class, ring -> {
                context.replicated().counters().get("rings").increment();
                return done();
            });
        }

        @Override
        protected void onActivate() {
            context.replicated().counters().get("starts").increment();
        }
    }

    @AutoConfigureTestNode
    @ImportAutoConfiguration(MusterAutoConfiguration.class)
    @Import(Clock.class)
    static class Application {
        @Bean
        NodeCustomizer jobs() {
            return node -> node.singleton(Clock.class, "c")
                    .schedule("noon", "0 12 * * *", ZoneOffset.UTC, Clock.class, "c", new Clock.Ring())
                    .schedule(CronSchedule.of(
                            "dawn",
                            "0 6 * * *",
                            ZoneOffset.UTC,
                            Clock.class,
                            day -> "c" + day.getDayOfMonth(),
                            day -> new Clock.Ring()));
        }
    }

    @Test
    void a_singleton_starts_with_the_application() {
        try (ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.NONE)
                .run()) {
            Node node = context.getBean(Node.class);

            await().atMost(Duration.ofSeconds(50))
                    .until(() -> node.counters().get("starts").value() == 1);
        }
    }

    @Test
    void fixed_and_computed_schedules_run_in_the_kit() {
        new ApplicationContextRunner()
                .withPropertyValues(TestProperties.START_NODE + "=false")
                .withUserConfiguration(Application.class)
                .run(context -> {
                    try (ApplicationKit app = ApplicationKit.of(context.getBean(Node.Builder.class), 1)) {
                        app.advance(Duration.ofDays(2));
                        app.settle();

                        assertThat(app.replicated().counters().get("rings").value())
                                .isEqualTo(4);
                    }
                });
    }
}
