package dev.muster.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.faults.machine.SystemProgram;
import dev.muster.harness.LogTail;
import dev.muster.testkit.control.ControlChannel;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class JvmProcessTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    Path logs;

    @AutoClose
    private final Conductor conductor = Conductors.open();

    @Test
    void a_call_runs_in_the_other_process_and_returns_its_result() throws Exception {
        JvmProcess<Tally> process = launch("n1");
        long amount = 20;

        long total = process.call(tally -> tally.add(amount) + tally.add(1), PATIENCE);
        long pid = process.call(tally -> ProcessHandle.current().pid(), PATIENCE);
        Object nothing = process.call(tally -> null, PATIENCE);

        assertThat(total).isEqualTo(41);
        assertThat(pid)
                .isEqualTo(process.pid())
                .isNotEqualTo(ProcessHandle.current().pid());
        assertThat(nothing).isNull();
        assertThat(process.threadDump(PATIENCE)).contains("muster-testkit-call", "ofThisJvm");
    }

    @Test
    void a_remote_exception_arrives_with_its_stack_trace_and_cause() throws Exception {
        JvmProcess<Tally> process = launch("n1");

        assertThatThrownBy(() -> process.call(
                        tally -> {
                            throw new IllegalStateException("outer", new java.io.IOException("inner"));
                        },
                        PATIENCE))
                .isInstanceOfSatisfying(RemoteCallException.class, failure -> {
                    assertThat(failure).hasMessage("on n1: java.lang.IllegalStateException: outer");
                    assertThat(failure.remoteType()).isEqualTo("java.lang.IllegalStateException");
                    assertThat(failure.getStackTrace()[0].getClassName()).isEqualTo(JvmProcessTest.class.getName());
                    assertThat(failure.getCause()).hasMessage("on n1: java.io.IOException: inner");
                });
    }

    @Test
    void an_unsendable_result_is_rejected_and_the_process_stays_usable() throws Exception {
        JvmProcess<Tally> process = launch("n1");

        assertThatThrownBy(() -> process.call(tally -> List.of(tally), PATIENCE))
                .isInstanceOf(RemoteCallException.class)
                .hasMessageContaining("an element of it is a " + Tally.class.getName());
        assertThatThrownBy(() -> process.call(tally -> new byte[ControlChannel.MAX_CONTENT_BYTES], PATIENCE))
                .isInstanceOf(RemoteCallException.class)
                .hasMessageContaining("but the limit is " + ControlChannel.MAX_CONTENT_BYTES);

        assertThat(process.<Long>call(tally -> tally.add(3), PATIENCE)).isEqualTo(3);
    }

    @Test
    void a_killed_process_fails_the_call_it_was_running_and_every_later_one() throws Exception {
        JvmProcess<Tally> process = launch("n1");
        CompletableFuture<Throwable> running = CompletableFuture.supplyAsync(() -> outcomeOfEndlessCall(process));
        while (!process.threadDump(PATIENCE).contains("CountDownLatch.await")) {
            Thread.onSpinWait();
        }

        process.kill();

        assertThat(running.get(2, TimeUnit.MINUTES)).isInstanceOf(ProcessGoneException.class);
        assertThat(process.isAlive()).isFalse();
        assertThatThrownBy(() -> process.call(tally -> tally.add(1), PATIENCE))
                .isInstanceOf(ProcessGoneException.class)
                .hasMessageContaining("n1 (pid " + process.pid() + ") is gone")
                .hasMessageContaining("n1.log");
    }

    @Test
    void an_unanswered_call_times_out() throws Exception {
        JvmProcess<Tally> process = launch("n1");

        assertThatThrownBy(() -> process.call(JvmProcessTest::waitForever, Duration.ofMillis(200)))
                .isInstanceOf(CallTimeoutException.class)
                .hasMessageContaining("n1")
                .hasMessageContaining("PT0.2S");
    }

    @Test
    void stopping_closes_the_target_before_the_process_ends() throws Exception {
        JvmProcess<Tally> process = launch("n1");
        process.call(tally -> tally.add(7), PATIENCE);

        process.stop();

        assertThat(process.isAlive()).isFalse();
        assertThat(Files.readString(process.log())).contains("tally closed at 7");
    }

    /**
     * Writes to the file descriptor directly, because output buffered in {@code System.out} is lost with the process.
     */
    @Test
    void what_a_killed_process_has_written_is_in_its_log() throws Exception {
        JvmProcess<Tally> process = launch("n1");
        process.call(
                tally -> {
                    FileOutputStream out = new FileOutputStream(FileDescriptor.out);
                    out.write("a line\n".repeat(3000).getBytes(StandardCharsets.UTF_8));
                    return 0;
                },
                PATIENCE);

        process.kill();

        assertThat(Files.readAllLines(process.log()))
                .filteredOn("a line"::equals)
                .hasSize(3000);
    }

    @Test
    void a_target_that_does_not_start_fails_the_launch_with_its_reason_and_leaves_no_process() {
        TargetFactory<Tally> broken = () -> {
            System.out.println("about to fail in " + ProcessHandle.current().pid());
            throw new IllegalArgumentException("no such port");
        };

        assertThatThrownBy(() -> conductor.launch(JvmLaunchSpec.of("n1", logs.resolve("n1.log")), broken))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("n1 did not start: on n1: java.lang.IllegalArgumentException: no such port")
                .hasMessageContaining("about to fail in");
        assertThat(ProcessHandle.of(pidIn(LogTail.readLastLines(logs.resolve("n1.log"), 1))))
                .isEmpty();
    }

    @Test
    void a_booted_process_gets_its_target_when_it_is_started() throws Exception {
        JvmProcess<Tally> process = conductor.forkIdle(JvmLaunchSpec.of("n1", logs.resolve("n1.log")));

        assertThatThrownBy(() -> process.call(tally -> tally.add(1), PATIENCE))
                .isInstanceOf(RemoteCallException.class)
                .hasMessageContaining("the target has not started yet");
        process.start(Tally::new);

        assertThat(process.<Long>call(tally -> tally.add(2), PATIENCE)).isEqualTo(2);
    }

    @Test
    void a_process_that_ends_before_it_connects_fails_the_launch_with_its_output() {
        assertThatThrownBy(() -> conductor.launch(
                        JvmLaunchSpec.of("n1", logs.resolve("n1.log"))
                                .withFlags(List.of("-XX:NoSuchFlagInAnyVersion=1")),
                        Tally::new))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("NoSuchFlagInAnyVersion");
    }

    @Test
    void the_death_of_the_conductor_leaves_no_process() throws Exception {
        String log = logs.resolve("grandchild.log").toString();
        JvmProcess<Conductor> middle =
                conductor.launch(JvmLaunchSpec.of("middle", logs.resolve("middle.log")), Conductor::open);
        long grandchild = middle.call(
                inner -> inner.launch(JvmLaunchSpec.of("n1", Path.of(log)), Tally::new)
                        .pid(),
                PATIENCE);
        ProcessHandle handle = ProcessHandle.of(grandchild).orElseThrow();

        middle.signalKill();

        handle.onExit().get(1, TimeUnit.MINUTES);
        assertThat(handle.isAlive()).isFalse();
    }

    private JvmProcess<Tally> launch(String name) throws Exception {
        return conductor.launch(JvmLaunchSpec.of(name, logs.resolve(name + ".log")), Tally::new);
    }

    private static Object waitForever(Tally tally) throws InterruptedException {
        new CountDownLatch(1).await();
        return tally.add(0);
    }

    private static Throwable outcomeOfEndlessCall(JvmProcess<Tally> process) {
        try {
            return new AssertionError("returned " + process.call(JvmProcessTest::waitForever, PATIENCE));
        } catch (InterruptedException | RuntimeException failure) {
            return failure;
        }
    }

    private static long pidIn(String line) {
        return Long.parseLong(line.substring(line.lastIndexOf(' ') + 1).trim());
    }

    @Test
    void a_call_from_an_interrupted_thread_does_not_end_the_process() throws Exception {
        JvmProcess<Tally> process = launch("n1");

        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> process.call(tally -> tally.add(1), PATIENCE))
                .isInstanceOf(InterruptedException.class);

        assertThat(process.<Long>call(tally -> tally.add(0), PATIENCE)).isBetween(0L, 1L);
    }

    @Test
    void a_call_that_leaves_its_thread_interrupted_is_answered() throws Exception {
        JvmProcess<Tally> process = launch("n1");

        long total = process.call(
                tally -> {
                    Thread.currentThread().interrupt();
                    return tally.add(2);
                },
                PATIENCE);

        assertThat(total).isEqualTo(2);
        assertThat(process.<Long>call(tally -> tally.add(1), PATIENCE)).isEqualTo(3);
    }

    @Test
    void kill_completes_on_an_interrupted_thread_and_keeps_the_interrupt_flag() throws Exception {
        JvmProcess<Tally> process = launch("n1");

        Thread.currentThread().interrupt();
        process.kill();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(process.isAlive()).isFalse();
    }

    @Test
    void a_call_larger_than_the_socket_buffer_times_out_on_an_externally_stopped_process() throws Exception {
        JvmProcess<Tally> process = launch("n1");
        byte[] large = new byte[8 * 1024 * 1024];
        SystemProgram.runAndGetError("sh", "-c", "kill -STOP " + process.pid());

        CompletableFuture<Throwable> call = CompletableFuture.supplyAsync(() -> {
            try {
                return new AssertionError(
                        "returned " + process.<Long>call(tally -> tally.add(large.length), Duration.ofMillis(500)));
            } catch (InterruptedException | RuntimeException failure) {
                return failure;
            }
        });

        assertThat(call.get(2, TimeUnit.MINUTES)).isInstanceOf(CallTimeoutException.class);
    }

    @Test
    void a_failure_message_too_large_for_a_reply_is_truncated() throws Exception {
        JvmProcess<Tally> process = launch("n1");

        assertThatThrownBy(() -> process.call(
                        tally -> {
                            throw new IllegalStateException("x".repeat(ControlChannel.MAX_CONTENT_BYTES + 1));
                        },
                        PATIENCE))
                .isInstanceOf(RemoteCallException.class)
                .hasMessageEndingWith("x... (16777217 characters)");
    }

    @Test
    void closing_the_conductor_aborts_a_launch_in_progress_and_leaves_no_directory() throws Exception {
        Path marker = logs.resolve("prefix");
        JvmLaunchSpec slow = JvmLaunchSpec.of("n1", logs.resolve("n1.log"))
                .withProcessEnvironment(new ProcessEnvironment(
                        List.of("sh", "-c", "echo $$ > " + marker + "; exec sleep 600", "sh"), Map.of()));
        CompletableFuture<Throwable> launching = CompletableFuture.supplyAsync(() -> {
            try {
                return new AssertionError(
                        "started as " + conductor.launch(slow, Tally::new).pid());
            } catch (Exception failure) {
                return failure;
            }
        });
        Until.holds("forked", () -> Files.exists(marker) && marker.toFile().length() > 1);
        long pid = Long.parseLong(Files.readString(marker).strip());

        conductor.close();

        assertThat(launching.get(1, TimeUnit.MINUTES)).isInstanceOf(StartException.class);
        assertThat(ProcessHandle.of(pid)).isEmpty();
    }
}
