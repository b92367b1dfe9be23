package dev.muster.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("real-time")
@Tag("extended")
class ChildJvmTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String END = "(end)";
    private static final int KILLED = 128 + 9;

    private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private final List<ChildJvm> started = new ArrayList<>();

    /** A child process that echoes its input lines. */
    static final class Echo {
        public static void main(String[] arguments) {
            ChildJvm.readParentLines(System.out::println);
        }
    }

    @AfterEach
    void kill() {
        started.forEach(ChildJvm::kill);
    }

    @Test
    void a_long_line_is_delivered_whole_and_the_jvm_exits_when_its_input_closes() throws Exception {
        ChildJvm echo = echo(JvmOutputReader.unlogged(lines::add, () -> lines.add(END)));
        String line = "x".repeat(3 * JvmOutputReader.MAX_LINE_BYTES);

        echo.sendLine(line);
        echo.requestStop();

        assertThat(echo.awaitExitOrKill(PATIENCE)).isTrue();
        assertThat(echo.process().exitValue()).isZero();
        assertThat(lines).containsExactly(line, END);
        assertThatThrownBy(() -> echo.sendLine("more")).isInstanceOf(IOException.class);
    }

    @Test
    void the_log_is_appended_to_and_complete_after_a_kill(@TempDir Path folder) throws Exception {
        Path log = Files.writeString(folder.resolve("log"), "before\n");
        ChildJvm echo = echo(JvmOutputReader.loggedTo(log, lines::add, () -> {}));

        echo.sendLine("one");
        assertThat(lines.take()).isEqualTo("one");
        echo.kill();

        assertThat(log).hasContent("before\none");
        assertThat(echo.process().exitValue()).isEqualTo(KILLED);
    }

    @Test
    void a_paused_jvm_replies_after_resuming_and_is_killed_if_stopped_while_paused() throws Exception {
        ChildJvm echo = echo(JvmOutputReader.unlogged(lines::add, () -> {}));
        echo.sendLine("up");
        assertThat(lines.take()).isEqualTo("up");

        echo.pauser().pause();
        echo.sendLine("one");
        assertThat(lines.poll(300, TimeUnit.MILLISECONDS)).isNull();
        echo.pauser().resume();
        assertThat(lines.take()).isEqualTo("one");
        echo.pauser().pause();
        echo.requestStop();

        assertThat(echo.awaitExitOrKill(Duration.ofMillis(300))).isFalse();
        assertThat(echo.process().exitValue()).isEqualTo(KILLED);
        assertThat(echo.pauser().isPaused()).isFalse();
    }

    @Test
    void the_output_reader_is_closed_if_the_command_cannot_start(@TempDir Path folder) {
        ProcessBuilder missing = new ProcessBuilder(folder.resolve("missing").toString());

        assertThatThrownBy(() ->
                        ChildJvm.start("none", missing, JvmOutputReader.unlogged(lines::add, () -> lines.add(END))))
                .isInstanceOf(IOException.class);
        assertThat(lines).containsExactly(END);
    }

    private ChildJvm echo(JvmOutputReader output) throws IOException {
        String classPath = System.getProperty("java.class.path");
        ChildJvm jvm = ChildJvm.start(
                "echo",
                ChildJvm.processBuilder(ChildJvm.smallNodeFlags(), classPath, Echo.class.getName(), List.of()),
                output);
        started.add(jvm);
        return jvm;
    }
}
