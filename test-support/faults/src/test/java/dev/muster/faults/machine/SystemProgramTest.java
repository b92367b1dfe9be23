package dev.muster.faults.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(600)
@Tag("real-time")
@Tag("extended")
class SystemProgramTest {
    @BeforeEach
    void assumeAShell() {
        assumeTrue(
                SystemProgram.find("sh").isPresent()
                        && SystemProgram.find("cat").isPresent(),
                "there is no sh or no cat");
    }

    @Test
    void a_run_returns_the_output_and_the_exit_code() throws IOException {
        SystemProgram.Result result = SystemProgram.require("sh").run("", "-c", "echo one; echo two >&2; exit 3");

        assertThat(result).isEqualTo(new SystemProgram.Result(3, "one\ntwo\n"));
        assertThat(result.isSuccess()).isFalse();
    }

    @Test
    void more_output_than_a_pipe_holds_is_read_while_the_common_pool_is_busy() throws IOException {
        CountDownLatch end = new CountDownLatch(1);
        int workers = ForkJoinPool.commonPool().getParallelism();
        for (int worker = 0; worker < workers; worker++) {
            ForkJoinPool.commonPool().execute(() -> {
                try {
                    end.await();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            });
        }
        try {
            String input = "a line\n".repeat(50_000);

            assertThat(SystemProgram.require("cat").run(input).output()).isEqualTo(input);
        } finally {
            end.countDown();
        }
    }

    @Test
    void an_interrupt_does_not_abort_a_run_and_is_preserved() throws IOException {
        Thread.currentThread().interrupt();

        SystemProgram.Result result = SystemProgram.require("sh").run("", "-c", "echo done");

        assertThat(Thread.interrupted()).isTrue();
        assertThat(result.output()).isEqualTo("done\n");
    }

    @Test
    void the_error_for_a_missing_program_names_it() {
        assertThatThrownBy(() -> SystemProgram.require("nosuchcommand"))
                .isInstanceOf(IOException.class)
                .hasMessage("command not found: nosuchcommand");
    }
}
