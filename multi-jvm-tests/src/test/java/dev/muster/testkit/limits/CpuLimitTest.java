package dev.muster.testkit.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.testkit.process.Conductor;
import dev.muster.testkit.process.Conductors;
import dev.muster.testkit.process.JvmLaunchSpec;
import dev.muster.testkit.process.JvmProcess;
import dev.muster.testkit.process.ProcessGoneException;
import dev.muster.testkit.process.Tally;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Tag("real-time")
class CpuLimitTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final long WORK_NANOS = Duration.ofMillis(300).toNanos();

    @TempDir
    Path logs;

    @AutoClose
    private final Conductor conductor = Conductors.open();

    @Test
    void a_process_at_a_tenth_takes_ten_times_as_long_until_the_limit_is_lifted() throws Exception {
        JvmProcess<Tally> process = launch();

        process.limitCpu(0.1);
        long beginNanos = System.nanoTime();
        process.call(tally -> Tally.work(WORK_NANOS), PATIENCE);
        Duration limited = Duration.ofNanos(System.nanoTime() - beginNanos);
        process.removeCpuLimit();
        long throttledBefore = periodsThrottled(process);
        process.call(tally -> Tally.work(WORK_NANOS), PATIENCE);

        // 300 ms of work at 10% takes 3 s, or a little less if it starts on a fresh quota and ends just as one is used
        // up.
        assertThat(limited).isGreaterThan(Duration.ofMillis(2_500));
        assertThat(throttledBefore).isPositive();
        assertThat(periodsThrottled(process)).isEqualTo(throttledBefore);
    }

    @Test
    void the_control_group_is_named_after_the_run_and_gone_with_the_process() throws Exception {
        JvmProcess<Tally> process = launch();
        process.limitCpu(0.5);
        Path group = groupOf(process);
        List<String> members = Files.readAllLines(group.resolve("cgroup.procs"));

        process.kill();

        assertThat(group.getFileName())
                .hasToString("muster-testkit-" + ProcessHandle.current().pid() + "-" + process.pid());
        assertThat(members).containsExactly(Long.toString(process.pid()));
        assertThat(group).doesNotExist();
        assertThatThrownBy(() -> process.limitCpu(0.5)).isInstanceOf(ProcessGoneException.class);
    }

    @Test
    void the_death_of_the_conductor_leaves_no_control_group() throws Exception {
        // Abort here if there is no CPU controller, instead of failing in the other JVM.
        CpuController.find(Path.of("/proc/self"));
        String log = logs.resolve("grandchild.log").toString();
        JvmProcess<Conductor> middle =
                conductor.launch(JvmLaunchSpec.of("middle", logs.resolve("middle.log")), Conductor::open);
        Path group = Path.of(middle.<String>call(
                inner -> {
                    JvmProcess<Tally> limited = inner.launch(JvmLaunchSpec.of("n1", Path.of(log)), Tally::new);
                    limited.limitCpu(0.05);
                    return groupOf(limited).toString();
                },
                PATIENCE));
        assertThat(group).isDirectory();

        long deadlineNanos = System.nanoTime() + PATIENCE.toNanos();
        middle.signalKill();

        while (Files.exists(group) && System.nanoTime() - deadlineNanos < 0) {
            Thread.onSpinWait();
        }
        assertThat(group).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(doubles = {0, 0.0099, -1, 64.1, Double.NaN, Double.POSITIVE_INFINITY})
    void a_share_out_of_range_is_rejected(double share) throws Exception {
        JvmProcess<Tally> process = launch();

        assertThatThrownBy(() -> process.limitCpu(share))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("share must be 0.01 to 64.0, was " + share);
    }

    private JvmProcess<Tally> launch() throws Exception {
        return conductor.launch(JvmLaunchSpec.of("n1", logs.resolve("n1.log")), Tally::new);
    }

    private static Path groupOf(JvmProcess<Tally> process) {
        String name = "muster-testkit-" + ProcessHandle.current().pid() + "-" + process.pid();
        return CpuController.find(Path.of("/proc/self")).parent().resolve(name);
    }

    private static long periodsThrottled(JvmProcess<Tally> process) throws Exception {
        return Files.readAllLines(groupOf(process).resolve("cpu.stat")).stream()
                .filter(line -> line.startsWith("nr_throttled "))
                .mapToLong(line -> Long.parseLong(line.substring("nr_throttled ".length())))
                .findFirst()
                .orElseThrow();
    }
}
