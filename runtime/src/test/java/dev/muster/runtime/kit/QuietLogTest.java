package dev.muster.runtime.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.read.ListAppender;
import dev.muster.membership.log.MutedThreads;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.generator.LogWatcher;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLoggerFactory;

@Tag("extended")
class QuietLogTest {
    private static final org.slf4j.Logger APPLICATION_LOG = LoggerFactory.getLogger("dev.muster.example");

    private final LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
    private final Logger parent = context.getLogger("dev.muster");
    private final ListAppender<ILoggingEvent> appender = new ListAppender<>() {
        @Override
        protected void append(ILoggingEvent event) {
            event.prepareForDeferredProcessing(); // An event reads the name of its thread lazily.
            super.append(event);
        }
    };

    public static final class Bell extends DurableEntity<Bell, Integer> {
        public record Ring(long seed) implements Request<Bell, Void> {}

        public record Crack() implements Request<Bell, Void> {}

        Bell() {
            super(0);
            on(Ring.class, ring -> {
                APPLICATION_LOG.info("rings in seed {}", ring.seed());
                return save(state() + 1).thenDone();
            });
            on(Crack.class, crack -> {
                throw new IllegalStateException("cracked");
            });
        }
    }

    public static final class Calendar extends Entity<Calendar> {
        public record Today() implements Request<Calendar, LocalDate> {}

        Calendar() {
            on(Today.class, today -> reply(LocalDate.now(ZoneOffset.UTC)));
        }
    }

    @BeforeEach
    void captureTheLog() {
        appender.start();
        parent.addAppender(appender);
        parent.setAdditive(false);
        parent.setLevel(Level.DEBUG);
    }

    @AfterEach
    void restoreTheLog() {
        parent.setLevel(null);
        parent.setAdditive(true);
        parent.detachAppender(appender);
    }

    private static Node.Builder node() {
        return Node.named("tower").entity(Bell.class, Bell::new);
    }

    private static void ringAndCrack(ApplicationKit app) {
        app.entity(Bell.class, "a").await(new Bell.Ring(app.seed()));
        app.entity(Bell.class, "a").tell(new Bell.Crack());
        app.settle();
    }

    /** Leaves out the threads of earlier tests, which may still be stopping. */
    private List<String> logOf(Thread thread) {
        synchronized (appender) {
            return appender.list.stream()
                    .filter(event -> event.getThreadName().equals(thread.getName()))
                    .map(ILoggingEvent::getFormattedMessage)
                    .toList();
        }
    }

    private List<String> log() {
        return logOf(Thread.currentThread());
    }

    @Test
    void passing_seeds_log_nothing() {
        ApplicationKit.explore(20, QuietLogTest::node, app -> {
            ringAndCrack(app);
            app.injectFaults();
            app.entity(Bell.class, "b").tell(new Bell.Ring(app.seed()));
            app.advance(Duration.ofMinutes(1));
        });

        assertThat(log()).isEmpty();
    }

    @Test
    void only_the_failing_seed_logs_and_only_once() {
        assertThatThrownBy(() -> ApplicationKit.explore(5, QuietLogTest::node, app -> {
                    ringAndCrack(app);
                    assertThat(app.seed()).isNotEqualTo(3);
                }))
                .hasMessageStartingWith("Seed 3 failed");

        assertThat(log()).filteredOn(line -> line.startsWith("rings")).containsExactly("rings in seed 3");
        assertThat(log()).anyMatch(line -> line.contains("Bell"));
    }

    @Test
    void a_seed_that_does_not_repeat_logs() {
        AtomicInteger runs = new AtomicInteger();

        assertThatThrownBy(() -> ApplicationKit.explore(5, QuietLogTest::node, app -> {
                    ringAndCrack(app);
                    assertThat(runs.incrementAndGet()).isNotEqualTo(1);
                }))
                .hasMessageContaining("Running the seed again gave a different result");

        assertThat(log()).containsOnlyOnce("rings in seed 1");
    }

    @Test
    void a_replayed_seed_logs() {
        try (ApplicationKit app = ApplicationKit.of(node(), 7)) {
            ringAndCrack(app);
        }

        assertThat(log()).contains("rings in seed 7");
    }

    @Test
    void another_thread_keeps_its_log() {
        Thread other = new Thread(() -> APPLICATION_LOG.info("another test"));

        ApplicationKit.explore(3, QuietLogTest::node, app -> {
            if (app.seed() == 3) {
                other.start();
                other.join();
            }
        });

        assertThat(logOf(other)).containsExactly("another test");
    }

    @Test
    void a_failed_exploration_leaves_the_configuration_as_it_was() {
        ApplicationKit.of(node(), 1).close(); // The first kit in a JVM may install the hook of the MDC.
        List<TurboFilter> filters = List.copyOf(context.getTurboFilterList());

        assertThatThrownBy(() -> ApplicationKit.explore(
                        1,
                        () -> {
                            throw new IllegalStateException("no builder");
                        },
                        app -> {}))
                .hasMessage("no builder");
        APPLICATION_LOG.debug("afterward");

        assertThat(context.getTurboFilterList()).isEqualTo(filters);
        assertThat(log()).contains("afterward");
    }

    @Test
    void a_warning_that_is_logged_once_is_not_lost_in_a_passing_seed() {
        ApplicationKit.explore(2, () -> Node.named("office").entity(Calendar.class, Calendar::new), app -> {});

        assertThat(log()).singleElement().asString().contains("LocalDate.now()", "ignores virtual time");
    }

    @Test
    void the_generators_still_see_errors_in_passing_seeds() {
        List<String> errors = new ArrayList<>();

        ApplicationKit.explore(1, QuietLogTest::node, app -> {
            LogWatcher watcher = LogWatcher.install(errors::add);
            try {
                OneLineLogger.of(QuietLogTest.class).error("broken");
            } finally {
                watcher.uninstall();
            }
        });

        assertThat(errors).isNotEmpty().allMatch(error -> error.startsWith("broken"));
    }

    @Test
    void muster_is_quiet_with_another_backend() {
        org.slf4j.Logger musterLog = OneLineLogger.of(QuietLogTest.class);

        QuietLog.during(new NOPLoggerFactory(), () -> {
            musterLog.warn("muted");
            musterLog.warn(MutedThreads.NEVER_MUTED, "once");
            return true;
        });
        musterLog.warn("afterward");

        assertThat(log()).containsExactly("once", "afterward");
    }
}
