package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.schedule.Schedules;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Covers schedules as jobs: their occurrences, their backlog, their failures and their removal. */
@SuppressWarnings("try") // Some nodes only have to run.
@Tag("extended")
class CronScheduleTest {
    private final List<String> runs = new CopyOnWriteArrayList<>();
    private final AtomicBoolean isBroken = new AtomicBoolean();
    private final AtomicInteger attempts = new AtomicInteger();
    private final CapturedLog warnings = CapturedLog.warningsOf(Schedules.class);

    static final class Job extends DurableEntity<Job, Integer> {
        record Run(String time) implements Request<Job, Void> {}

        Job(CronScheduleTest test) {
            super(0);
            on(Run.class, run -> {
                test.attempts.incrementAndGet();
                if (test.isBroken.get()) {
                    throw new IllegalStateException("a bug");
                }
                return save(state() + 1)
                        .thenRun(saved -> test.runs.add(run.time()))
                        .thenDone();
            });
        }
    }

    static final class Report extends Workflow<Report, Report.Plan> {
        record Plan(String time, long minutes) {}

        Report(List<String> runs) {
            step("send", plan -> call(key -> CompletableFuture.completedFuture(runs.add(plan.time()))));
            step("rest", plan -> pause(Duration.ofMinutes(plan.minutes())));
        }
    }

    static final class Sweeper extends Entity<Sweeper> {
        record Sweep() implements Request<Sweeper, Void> {}

        Sweeper() {
            on(Sweep.class, sweep -> done());
        }
    }

    @AfterEach
    void stopCapturing() {
        warnings.close();
    }

    private Node.Builder withoutJob() {
        return Node.named("jobs").entity(Report.class, () -> new Report(runs)).entity(Sweeper.class, Sweeper::new);
    }

    private Node.Builder node() {
        return withoutJob().entity(Job.class, () -> new Job(this));
    }

    private static Node.Builder withYearlySchedule(Node.Builder node) {
        return node.schedule("yearly", "0 0 1 7 *", ZoneOffset.UTC, Sweeper.class, "s", new Sweeper.Sweep());
    }

    private static CronSchedule everyFiveMinutes(Function<ZonedDateTime, Job.Run> request) {
        return CronSchedule.of("job", "*/5 * * * *", ZoneOffset.UTC, Job.class, time -> "j", request);
    }

    private static Job.Run runAt(ZonedDateTime time) {
        return new Job.Run(time.toLocalTime().toString());
    }

    /** Returns a zone whose next minute begins in a few seconds. */
    private static ZoneId zoneWithMinuteSoon() {
        return ZoneOffset.ofTotalSeconds(60 - (int) ((Instant.now().getEpochSecond() + 8) % 60));
    }

    @Test
    void each_occurrence_starts_its_own_workflow_under_all_faults() {
        CronSchedule nightly = CronSchedule.of(
                "nightly",
                "0 3 * * *",
                ZoneId.of("Europe/Paris"),
                Report.class,
                night -> night.toOffsetDateTime().toString(),
                night -> Report.start(new Report.Plan(night.toString(), 0)));

        ApplicationKit.explore(20, () -> node().schedule(nightly), app -> {
            app.injectFaults();
            app.advance(Duration.ofDays(3));
            app.settle();

            assertThat(app.ids(Report.class))
                    .containsExactly("2026-01-01T03:00+01:00", "2026-01-02T03:00+01:00", "2026-01-03T03:00+01:00");
        });
        assertThat(warnings.messages()).isEmpty();
    }

    @Test
    void missed_occurrences_are_sent_as_the_latest_one() {
        Node.Builder scheduled = node().schedule(everyFiveMinutes(CronScheduleTest::runAt));
        try (ApplicationKit app = ApplicationKit.of(scheduled, 1)) {
            app.advance(Duration.ofMinutes(6));
            app.switchTo(node());
            app.advance(Duration.ofDays(400).plusMinutes(27));

            app.switchTo(scheduled);
            app.advance(Duration.ofMinutes(1));

            assertThat(runs).containsExactly("00:05", "00:30");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_schedule_that_meets_a_finished_workflow_is_reported(boolean waitsForEnd) {
        Report.Plan plan = new Report.Plan("always", 0);
        Request<Report, ?> request = waitsForEnd ? Report.run(plan) : Report.start(plan);
        try (ApplicationKit app = ApplicationKit.of(
                node().schedule(CronSchedule.of(
                        "nightly", "0 3 * * *", ZoneOffset.UTC, Report.class, time -> "r", time -> request)),
                1)) {
            app.advance(Duration.ofDays(1));
            assertThat(warnings.messages()).isEmpty();

            app.advance(Duration.ofDays(1));

            assertThat(warnings.messages()).singleElement().asString().contains("[nightly]", "CronSchedule.of");
        }
    }

    @Test
    void a_failing_job_gets_every_occurrence_by_default() {
        assertThat(runsAfterFailing(everyFiveMinutes(CronScheduleTest::runAt)))
                .containsExactly("00:05", "00:10", "00:15", "00:20", "00:25", "00:30");
    }

    @Test
    void without_a_backlog_only_the_latest_occurrence_waits_for_a_failing_job() {
        assertThat(runsAfterFailing(everyFiveMinutes(CronScheduleTest::runAt).withoutBacklog()))
                .containsExactly("00:05", "00:30");
    }

    private List<String> runsAfterFailing(CronSchedule schedule) {
        try (ApplicationKit app = ApplicationKit.of(node().schedule(schedule), 1)) {
            isBroken.set(true);
            app.advance(Duration.ofMinutes(17));
            app.restart();
            app.advance(Duration.ofMinutes(14));
            isBroken.set(false);
            app.advance(Duration.ofMinutes(3));
            return runs;
        }
    }

    @Test
    void without_a_backlog_a_job_must_store_its_progress() {
        CronSchedule sweep = CronSchedule.of(
                "sweep", "*/5 * * * *", ZoneOffset.UTC, Sweeper.class, time -> "s", time -> new Sweeper.Sweep());

        assertThatThrownBy(() -> ApplicationKit.of(node().schedule(sweep.withoutBacklog()), 1))
                .hasMessageContainingAll("[sweep]", "Sweeper stores nothing", "workflow");
    }

    @Test
    void a_schedule_must_not_start_the_same_workflow_each_time() {
        Node.Builder nightly = node().schedule(
                        "nightly",
                        "@daily",
                        ZoneOffset.UTC,
                        Report.class,
                        "report",
                        Report.start(new Report.Plan("", 0)));

        assertThatThrownBy(() -> ApplicationKit.of(nightly, 1)).hasMessageContainingAll("[nightly]", "runs only once");
    }

    @Test
    void without_a_backlog_a_slow_workflow_does_not_overlap_itself() {
        Function<ZonedDateTime, String> clock = time -> time.toLocalTime().toString();
        CronSchedule slow = CronSchedule.of(
                "slow",
                "*/5 * * * *",
                ZoneOffset.UTC,
                Report.class,
                clock,
                time -> Report.run(new Report.Plan(clock.apply(time), 21)));
        try (ApplicationKit app = ApplicationKit.of(node().schedule(slow.withoutBacklog()), 1)) {
            app.advance(Duration.ofMinutes(40));

            assertThat(runs).containsExactly("00:05", "00:25");
        }
    }

    @Test
    void a_workflow_that_takes_most_of_its_period_misses_no_occurrence_through_restarts() {
        CronSchedule tight = CronSchedule.of(
                "tight",
                "*/5 * * * *",
                ZoneOffset.UTC,
                Report.class,
                time -> time.toLocalTime().toString(),
                time -> Report.run(new Report.Plan(time.toString(), 4)));
        try (ApplicationKit app = ApplicationKit.of(node().schedule(tight.withoutBacklog()), 1)) {
            app.advance(Duration.ofMinutes(32));
            app.restart();
            app.advance(Duration.ofMinutes(29));

            assertThat(runs).hasSize(12);
            assertThat(warnings.messages()).isEmpty();
        }
    }

    @Test
    void a_running_workflow_holds_back_the_next_one_through_a_restart_and_is_not_started_again() {
        CronSchedule slow = CronSchedule.of(
                "slow",
                "*/5 * * * *",
                ZoneOffset.UTC,
                Report.class,
                time -> time.toLocalTime().toString(),
                time -> Report.run(new Report.Plan(time.toLocalTime().toString(), 30)));
        try (ApplicationKit app = ApplicationKit.of(node().schedule(slow.withoutBacklog()), 1)) {
            app.advance(Duration.ofMinutes(7));
            app.restart();
            app.advance(Duration.ofMinutes(10));
            assertThat(warnings.messages()).singleElement().asString().contains("[slow] skips");

            app.switchTo(node());
            app.advance(Duration.ofHours(1));
            app.entity(Report.class, "00:05").await(Report.forget());
            app.switchTo(node().schedule(slow.withoutBacklog()));
            app.advance(Duration.ofMinutes(1));

            assertThat(runs).containsExactly("00:05", "01:15");
        }
    }

    @Test
    void a_changed_expression_still_waits_for_the_running_workflow() {
        Function<String, Node.Builder> scheduled = cron -> node().schedule(CronSchedule.of(
                        "slow",
                        cron,
                        ZoneOffset.UTC,
                        Report.class,
                        time -> time.toLocalTime().toString(),
                        time -> Report.start(new Report.Plan(time.toLocalTime().toString(), 30)))
                .withoutBacklog());
        try (ApplicationKit app = ApplicationKit.of(scheduled.apply("*/5 * * * *"), 1)) {
            app.advance(Duration.ofMinutes(7));

            app.switchTo(scheduled.apply("*/15 * * * *"));
            app.advance(Duration.ofMinutes(33));

            assertThat(runs).containsExactly("00:05", "00:30");
        }
    }

    @Test
    void a_function_that_throws_or_returns_null_costs_only_its_occurrence() {
        CronSchedule flawed = everyFiveMinutes(time -> switch (time.getMinute()) {
            case 10 -> throw new StackOverflowError();
            case 15 -> null;
            default -> runAt(time);
        });
        try (ApplicationKit app = ApplicationKit.of(node().schedule(flawed), 1)) {
            app.advance(Duration.ofMinutes(21));

            assertThat(runs).containsExactly("00:05", "00:20");
            assertThat(warnings.messages())
                    .as("once for each occurrence and node")
                    .hasSize(6)
                    .allMatch(message -> message.contains("[job]"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void the_backlog_of_a_removed_schedule_is_reported_and_waits_for_its_return(boolean isLast) {
        Node.Builder scheduled = node().schedule(everyFiveMinutes(CronScheduleTest::runAt));
        try (ApplicationKit app = ApplicationKit.of(scheduled, 1)) {
            isBroken.set(true);
            app.advance(Duration.ofMinutes(16));

            app.switchTo(isLast ? node() : withYearlySchedule(node()));
            isBroken.set(false);
            app.advance(Duration.ofMinutes(10));
            app.settle();
            assertThat(runs).isEmpty();
            assertThat(warnings.messages()).singleElement().asString().contains("[job]", "3 unanswered");

            app.switchTo(scheduled);
            app.advance(Duration.ofMinutes(2));
            assertThat(runs).containsExactly("00:05", "00:10", "00:15", "00:25");
        }
    }

    @Test
    @Tag("real-time")
    void a_real_node_starts_without_a_schedule_that_has_a_backlog(@TempDir Path data) {
        isBroken.set(true);
        ZoneId zone = zoneWithMinuteSoon();
        CronSchedule failing =
                CronSchedule.of("job", "* * * * *", zone, Job.class, time -> "j", CronScheduleTest::runAt);
        CronSchedule flawed =
                CronSchedule.of("flawed", "* * * * *", zone, Job.class, time -> null, CronScheduleTest::runAt);
        try (Node first = node().data(data).schedule(failing).schedule(flawed).start()) {
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> attempts.get() > 0 && !warnings.messages().isEmpty());
            assertThat(first.metrics())
                    .filteredOn(metric -> metric.name().equals("muster_schedule_function_failures_total"))
                    .singleElement()
                    .satisfies(
                            metric -> assertThat(metric.values().get("flawed")).isPositive());
        }

        withYearlySchedule(withoutJob()).data(data).start().close();
        int earlier = warnings.messages().size();
        node().data(data).start().close();

        assertThat(warnings.messages().stream().skip(earlier))
                .anyMatch(message -> message.contains("[job] is no longer"));
    }

    @Test
    @Tag("slow")
    @Tag("real-time")
    void a_blocked_function_is_interrupted_and_a_later_occurrence_runs(@TempDir Path data) {
        AtomicBoolean isFirst = new AtomicBoolean(true);
        CronSchedule blocking =
                CronSchedule.of("job", "* * * * *", zoneWithMinuteSoon(), Job.class, time -> "j", time -> {
                    while (isFirst.get() && !Thread.currentThread().isInterrupted()) {
                        LockSupport.park();
                    }
                    isFirst.set(false);
                    return runAt(time);
                });
        try (Node unused = node().data(data).schedule(blocking).start()) {
            await().atMost(Duration.ofMinutes(4)).until(() -> !runs.isEmpty());

            assertThat(warnings.messages()).singleElement().asString().contains("Failed to compute");
        }
    }

    @Test
    @Tag("slow")
    @Tag("real-time")
    void occurrences_are_computed_although_the_node_that_stores_their_progress_has_no_functions(@TempDir Path data) {
        Node.Builder declaring = node().data(data);
        for (int index = 0; index < 8; index++) {
            String name = "job" + index;
            declaring.schedule(CronSchedule.of(
                            name, "* * * * *", ZoneOffset.UTC, Job.class, time -> name, time -> new Job.Run(name))
                    .withoutBacklog());
        }

        try (Node first = withYearlySchedule(node()).data(data).start();
                Node unused = declaring.seeds(first.self().node().address()).start()) {
            await().atMost(Duration.ofMinutes(3))
                    .until(() -> runs.stream().distinct().count() == 8);
        }
    }
}
