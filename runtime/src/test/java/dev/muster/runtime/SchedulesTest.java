package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Covers the singletons and schedules that a builder declares. */
@SuppressWarnings("try") // A node is closed early.
@Tag("extended")
class SchedulesTest {
    static final class Job extends DurableEntity<Job, Integer> {
        record Run() implements Request<Job, Void> {}

        Job() {
            super(0);
            on(Run.class, run -> save(state() + 1).thenDone());
        }
    }

    record Unhandled() implements Request<Job, Void> {}

    static final class Clock extends Entity<Clock> {
        record Ring() implements Request<Clock, Void> {}

        private final List<String> log;

        Clock(List<String> log) {
            this.log = log;
            on(Ring.class, ring -> {
                log.add("ring");
                return done();
            });
        }

        @Override
        protected void onActivate() {
            log.add("start");
        }
    }

    private final List<String> log = new CopyOnWriteArrayList<>();

    private Node.Builder plain() {
        return Node.named("jobs").entity(Job.class, Job::new).entity(Clock.class, () -> new Clock(log));
    }

    private Node.Builder scheduled(String cron) {
        return plain().schedule("job", cron, ZoneOffset.UTC, Job.class, "j", new Job.Run());
    }

    @Test
    void each_occurrence_takes_effect_once_under_all_faults() {
        ApplicationKit.explore(100, () -> scheduled("0 * * * *"), app -> {
            app.injectFaults();
            app.advance(Duration.ofMinutes(6 * 60 + 50));
            app.stopFaults();
            app.advance(Duration.ofMinutes(5));

            assertThat(app.state(Job.class, "j")).isEqualTo(6);
        });
    }

    @Test
    void a_release_changes_and_removes_a_schedule() {
        try (ApplicationKit app = ApplicationKit.of(scheduled("0 3 1 1 *"), 1)) {
            app.advance(Duration.ofDays(10).plusMinutes(30));
            assertThat(app.state(Job.class, "j")).isEqualTo(1);

            app.switchTo(scheduled("0 * * * *"));
            app.advance(Duration.ofHours(2));
            assertThat(app.state(Job.class, "j")).isEqualTo(3);

            app.switchTo(plain());
            app.advance(Duration.ofDays(2));
            assertThat(app.state(Job.class, "j")).isEqualTo(3);

            app.switchTo(scheduled("0 * * * *"));
            app.advance(Duration.ofMinutes(1));
            assertThat(app.state(Job.class, "j"))
                    .as("one request for all missed occurrences")
                    .isEqualTo(4);
        }
    }

    @Test
    void a_singleton_starts_by_itself_stays_active_and_returns_after_a_crash() {
        Node.Builder node = plain().singleton(Clock.class, "c")
                .schedule("ring", "0 12 * * *", ZoneOffset.UTC, Clock.class, "c", new Clock.Ring());
        try (ApplicationKit app = ApplicationKit.of(node, 1)) {
            app.advance(Duration.ofDays(2));
            app.restart();
            app.advance(Duration.ofSeconds(3));
            app.settle();

            assertThat(log).containsExactly("start", "ring", "ring", "start");
        }
    }

    @Test
    void a_singleton_moves_when_its_real_node_stops(@TempDir Path data) {
        try (Node first =
                scheduled("0 0 1 1 *").data(data).singleton(Clock.class, "c").start()) {
            await().atMost(Duration.ofMinutes(1)).until(() -> log.size() == 1);
            try (Node unused = scheduled("0 0 1 1 *")
                    .data(data)
                    .singleton(Clock.class, "c")
                    .seeds(first.self().node().address())
                    .start()) {
                first.close();

                await().atMost(Duration.ofMinutes(1)).until(() -> log.size() == 2);
            }
        }
        try (Node next = plain().data(data).start()) {
            next.entity(Job.class, "j").await(new Job.Run()); // A release without the schedule starts.
        }
    }

    @Test
    void mistakes_are_reported_before_the_start() {
        assertThatThrownBy(() -> scheduled("every night")).hasMessageContaining("must be a cron expression");
        assertThatThrownBy(() -> ApplicationKit.of(Node.named("n").singleton(Clock.class, "c"), 1))
                .hasMessageContaining("needs Clock");
        assertThatThrownBy(() -> plain().schedule("job", "0 0 * * *", ZoneOffset.UTC, Job.class, "j", new Unhandled())
                        .start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("the schedule [job] cannot send");
    }

    @Test
    @Tag("slow")
    void schedules_run_although_the_node_that_stores_their_progress_does_not_declare_them(@TempDir Path data) {
        Node.Builder clocks = Node.named("jobs")
                .data(data)
                .entity(Clock.class, () -> new Clock(log))
                .calls(Job.class, Job::new);
        for (int index = 0; index < 8; index++) {
            clocks.schedule("ring" + index, "* * * * *", ZoneOffset.UTC, Clock.class, "c" + index, new Clock.Ring());
        }

        try (Node jobs = Node.named("jobs")
                        .data(data)
                        .entity(Job.class, Job::new)
                        .calls(Clock.class, () -> new Clock(log))
                        .schedule("called", "* * * * *", ZoneOffset.UTC, Clock.class, "called", new Clock.Ring())
                        .start();
                Node unused = clocks.seeds(jobs.self().node().address()).start()) {
            await().atMost(Duration.ofMinutes(3))
                    .untilAsserted(
                            () -> assertThat(log).filteredOn("start"::equals).hasSize(9));
        }
    }

    @Test
    void a_schedule_does_not_turn_a_call_only_member_into_a_host(@TempDir Path data) {
        Node.Builder caller = Node.named("jobs")
                .data(data)
                .calls(Job.class, Job::new)
                .schedule("job", "0 * * * *", ZoneOffset.UTC, Job.class, "j", new Job.Run());

        assertThatThrownBy(() -> caller.start().close())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("declare it on the hosts");
    }
}
