package dev.muster.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
@Tag("real-time")
class WallClockTest {
    private static final Duration TOLERANCE = Duration.ofSeconds(30);

    @TempDir
    Path folder;

    @AutoClose
    private final Conductor conductor = Conductors.open();

    @Test
    void forward_and_backward_jumps_are_in_effect_when_the_call_returns() throws Exception {
        JvmProcess<Tally> process = launch();
        Duration before = shift(process);

        process.clock().jump(Duration.ofHours(1));
        Duration forward = shift(process);
        process.clock().jump(Duration.ofHours(-3));
        Duration back = shift(process);
        process.clock().jump(Duration.ofMillis(5_500));
        Duration offset = process.clock().offset();
        process.clock().reset();

        assertThat(before).isBetween(TOLERANCE.negated(), TOLERANCE);
        assertThat(forward)
                .isBetween(
                        Duration.ofHours(1).minus(TOLERANCE),
                        Duration.ofHours(1).plus(TOLERANCE));
        assertThat(back)
                .isBetween(
                        Duration.ofHours(-2).minus(TOLERANCE),
                        Duration.ofHours(-2).plus(TOLERANCE));
        assertThat(offset).isEqualTo(Duration.ofHours(-2).plusMillis(5_500));
        assertThat(shift(process)).isBetween(TOLERANCE.negated(), TOLERANCE);
    }

    @Test
    void a_jump_does_not_affect_the_monotonic_clock_or_timed_waits() throws Exception {
        JvmProcess<Tally> process = launch();

        process.clock().jump(Duration.ofDays(-30));
        long here = System.nanoTime();
        long there = process.call(tally -> System.nanoTime(), Until.PATIENCE);
        long hereAfter = System.nanoTime();
        List<Long> waits = process.call(tally -> WallClockTest.waitsOf200Millis(), Until.PATIENCE);

        assertThat(there).isBetween(here, hereAfter);
        assertThat(waits).allSatisfy(millis -> assertThat(millis).isBetween(195L, 5_000L));
    }

    @Test
    void other_processes_and_this_one_keep_their_time() throws Exception {
        JvmProcess<Tally> moved = launch();
        JvmProcess<Tally> other = conductor.launch(JvmLaunchSpec.of("n2", folder.resolve("n2.log")), Tally::new);
        Instant begin = Instant.now();

        moved.clock().jump(Duration.ofDays(400));

        assertThat(shift(other)).isBetween(TOLERANCE.negated(), TOLERANCE);
        assertThat(Duration.between(begin, Instant.now())).isLessThan(Duration.ofDays(1));
        assertThatThrownBy(other::clock)
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("The clock of n2 can be set only if it was launched with LaunchFeature.CLOCK");
    }

    @Test
    void a_paused_process_reads_the_new_time_after_resuming() throws Exception {
        JvmProcess<Tally> process = launch();
        process.pause();

        process.clock().jump(Duration.ofHours(5));
        process.resume();

        assertThat(shift(process))
                .isBetween(
                        Duration.ofHours(5).minus(TOLERANCE),
                        Duration.ofHours(5).plus(TOLERANCE));
    }

    @ParameterizedTest
    @CsvSource({"PT0S, +0.000", "PT1.5S, +1.500", "PT-1.5S, -1.500", "P1D, +86400.000", "PT-0.001S, -0.001"})
    void an_offset_is_written_in_seconds_with_a_sign(Duration offset, String text) {
        assertThat(WallClock.formatOffset(offset)).isEqualTo(text);
    }

    @Test
    void finds_the_library_in_an_architecture_directory_or_returns_empty() throws IOException {
        Path library = folder.resolve("x86_64-linux-gnu/faketime/libfaketimeMT.so.1");
        assertThat(WallClock.findLibrary(List.of(folder, folder.resolve("missing"))))
                .isEmpty();

        Files.createDirectories(library.getParent());
        Files.createFile(library);

        assertThat(WallClock.findLibrary(List.of(folder.resolve("missing"), folder)))
                .contains(library);
    }

    private JvmProcess<Tally> launch() throws Exception {
        return conductor.launch(
                JvmLaunchSpec.of("n1", folder.resolve("n1.log")).withFeatures(LaunchFeature.CLOCK), Tally::new);
    }

    private static Duration shift(JvmProcess<Tally> process) throws Exception {
        long there = process.call(tally -> System.currentTimeMillis(), Until.PATIENCE);
        return Duration.ofMillis(there - System.currentTimeMillis());
    }

    private static List<Long> waitsOf200Millis() throws InterruptedException {
        long begin = System.nanoTime();
        new CountDownLatch(1).await(200, TimeUnit.MILLISECONDS);
        long middle = System.nanoTime();
        Object monitor = new Object();
        synchronized (monitor) {
            while (System.nanoTime() - middle < Duration.ofMillis(200).toNanos()) {
                monitor.wait(200);
            }
        }
        return List.of((middle - begin) / 1_000_000, (System.nanoTime() - middle) / 1_000_000);
    }
}
