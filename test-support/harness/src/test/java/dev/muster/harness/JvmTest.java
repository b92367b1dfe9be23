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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 3, unit = TimeUnit.MINUTES)
class JvmTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String END = "(end)";
    private static final int KILLED = 128 + 9;

    private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private final List<Jvm> started = new ArrayList<>();

    /** Says again what it is told. */
    static final class Echo {
        public static void main(String[] arguments) {
            Jvm.followParent(System.out::println);
        }
    }

    @AfterEach
    void kill() {
        started.forEach(Jvm::kill);
    }

    @Test
    void a_line_comes_back_whole_however_long_and_the_jvm_ends_with_its_input() throws Exception {
        Jvm echo = echo(Output.lines(lines::add, () -> lines.add(END)));
        String line = "x".repeat(3 * Output.MAX_LINE_BYTES);

        echo.say(line);
        echo.askToEnd();

        assertThat(echo.endWithin(PATIENCE)).isTrue();
        assertThat(echo.process().exitValue()).isZero();
        assertThat(lines).containsExactly(line, END);
        assertThatThrownBy(() -> echo.say("more")).isInstanceOf(IOException.class);
    }

    @Test
    void a_log_is_appended_to_and_whole_once_the_jvm_is_killed(@TempDir Path folder) throws Exception {
        Path log = Files.writeString(folder.resolve("log"), "before\n");
        Jvm echo = echo(Output.logged(log, lines::add, () -> {}));

        echo.say("one");
        assertThat(lines.take()).isEqualTo("one");
        echo.kill();

        assertThat(log).hasContent("before\none");
        assertThat(echo.process().exitValue()).isEqualTo(KILLED);
    }

    @Test
    void a_paused_jvm_answers_once_it_goes_on_and_is_killed_if_it_is_to_end_before() throws Exception {
        Jvm echo = echo(Output.lines(lines::add, () -> {}));
        echo.say("up");
        assertThat(lines.take()).isEqualTo("up");

        echo.pause().begin();
        echo.say("one");
        assertThat(lines.poll(300, TimeUnit.MILLISECONDS)).isNull();
        echo.pause().end();
        assertThat(lines.take()).isEqualTo("one");
        echo.pause().begin();
        echo.askToEnd();

        assertThat(echo.endWithin(Duration.ofMillis(300))).isFalse();
        assertThat(echo.process().exitValue()).isEqualTo(KILLED);
        assertThat(echo.pause().isInForce()).isFalse();
    }

    @Test
    void the_output_of_a_command_that_cannot_start_ends(@TempDir Path folder) {
        ProcessBuilder missing = new ProcessBuilder(folder.resolve("missing").toString());

        assertThatThrownBy(() -> Jvm.start("none", missing, Output.lines(lines::add, () -> lines.add(END))))
                .isInstanceOf(IOException.class);
        assertThat(lines).containsExactly(END);
    }

    private Jvm echo(Output output) throws IOException {
        String classPath = System.getProperty("java.class.path");
        Jvm jvm = Jvm.start(
                "echo", Jvm.command(Jvm.smallNodeFlags(), classPath, Echo.class.getName(), List.of()), output);
        started.add(jvm);
        return jvm;
    }
}
