package dev.muster.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.testkit.control.PushedEvent;
import dev.muster.testkit.stall.Stall;
import dev.muster.testkit.stall.StallReport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("real-time")
class StallMonitorTest {
    @TempDir
    Path logs;

    @AutoClose
    private final Conductor conductor = Conductors.open();

    @Test
    void an_external_stop_is_detected_while_it_lasts_and_measured_afterward() throws Exception {
        List<PushedEvent> events = new CopyOnWriteArrayList<>();
        JvmProcess<Tally> process = conductor.launch(
                JvmLaunchSpec.of("n1", logs.resolve("n1.log")).withEventListener(events::add), Tally::new);
        // Let the first heartbeat arrive, because a stop before it is not detected.
        process.call(tally -> Tally.work(Duration.ofMillis(300).toNanos()), Until.PATIENCE);
        Until.holds("settled", () -> worstOf(process, System.nanoTime()).isZero());
        long beginNanos = System.nanoTime();

        signal("STOP", process.pid());
        Until.holds("seen", () -> worstOf(process, beginNanos).toMillis() >= 1_500);
        long goOnNanos = System.nanoTime();
        signal("CONT", process.pid());
        Until.holds("told", () -> events.stream().anyMatch(event -> isLong(event, Duration.ofSeconds(1))));

        Duration stood = Duration.ofNanos(goOnNanos - beginNanos);
        Duration told = worstOf(process, beginNanos);
        assertThat(told).isBetween(Duration.ofSeconds(1), stood.plusSeconds(5));
        assertThat(conductor.stallMonitor().totalStallTimeSince(beginNanos)).isGreaterThanOrEqualTo(told);
    }

    @Test
    void injected_pauses_and_cpu_limits_do_not_count_as_stalls() throws Exception {
        List<PushedEvent> events = new CopyOnWriteArrayList<>();
        JvmProcess<Tally> process = conductor.launch(
                JvmLaunchSpec.of("n1", logs.resolve("n1.log")).withEventListener(events::add), Tally::new);
        long beginNanos = System.nanoTime();

        process.pause();
        Until.holds(
                "long enough",
                () -> System.nanoTime() - beginNanos > Duration.ofMillis(1_500).toNanos());
        process.resume();
        Until.holds("told", () -> events.stream().anyMatch(event -> isLong(event, Duration.ofSeconds(1))));
        Duration afterPause = worstOf(process, beginNanos);
        process.limitCpu(0.01);
        process.call(tally -> Tally.work(Duration.ofMillis(20).toNanos()), Until.PATIENCE);
        process.removeCpuLimit();

        assertThat(afterPause).isLessThan(Duration.ofSeconds(1));
        assertThat(worstOf(process, beginNanos)).isLessThan(Duration.ofSeconds(1));
    }

    @Test
    void a_conductor_stopped_with_all_its_processes_detects_the_stall_after_resuming() throws Exception {
        String log = logs.resolve("grandchild.log").toString();
        JvmProcess<Nest> middle = conductor.launch(JvmLaunchSpec.of("middle", logs.resolve("middle.log")), Nest::new);
        long grandchild = middle.call(nest -> nest.launch(Path.of(log)), Until.PATIENCE);
        long beginNanos = System.nanoTime();

        signal("STOP", grandchild);
        middle.pause();
        Until.holds(
                "long enough",
                () -> System.nanoTime() - beginNanos > Duration.ofSeconds(3).toNanos());
        signal("CONT", grandchild);
        middle.resume();
        Until.holds("the conductor tells of itself", () -> stallMillis(middle, "conductor", beginNanos) >= 2_500);

        assertThat(stallMillis(middle, "n1", beginNanos)).isBetween(2_700L, 6_000L);
    }

    private static boolean isLong(PushedEvent event, Duration least) {
        return event.value() instanceof StallReport stallReport && stallReport.lengthNanos() >= least.toNanos();
    }

    private static long stallMillis(JvmProcess<Nest> process, String source, long sinceNanos) {
        try {
            return process.call(nest -> nest.stallMillis(source, sinceNanos), Until.PATIENCE);
        } catch (InterruptedException interrupted) {
            throw new IllegalStateException(interrupted);
        }
    }

    private Duration worstOf(JvmProcess<?> process, long sinceNanos) {
        return conductor
                .stallMonitor()
                .longestStallSince(sinceNanos)
                .filter(stall -> stall.source().equals(process.stallSourceName()))
                .map(Stall::length)
                .orElse(Duration.ZERO);
    }

    private static void signal(String signal, long pid) throws Exception {
        assertThat(new ProcessBuilder("kill", "-" + signal, Long.toString(pid))
                        .start()
                        .waitFor())
                .isZero();
    }

    /** A nested conductor in a process that the test can stop. */
    static final class Nest implements AutoCloseable {
        private final Conductor conductor = Conductors.open();

        long launch(Path log) throws Exception {
            return conductor.launch(JvmLaunchSpec.of("n1", log), Tally::new).pid();
        }

        /** Returns the longest stall of the given source since {@code sinceNanos}, in milliseconds, or 0. */
        long stallMillis(String source, long sinceNanos) {
            return conductor.stallMonitor().stallsSince(sinceNanos).stream()
                    .filter(stall -> stall.source().startsWith(source))
                    .mapToLong(stall -> stall.length().toMillis())
                    .max()
                    .orElse(0);
        }

        @Override
        public void close() throws java.io.IOException {
            conductor.close();
        }
    }
}
