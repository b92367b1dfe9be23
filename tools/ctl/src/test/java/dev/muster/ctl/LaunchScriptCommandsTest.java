package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Command;

@Tag("extended")
class LaunchScriptCommandsTest {
    @Test
    void the_launch_script_accepts_every_command() throws IOException {
        String script = Files.readString(Path.of("..", "..", "muster"));
        String accepted = script.substring(script.indexOf("\n  ctl)"), script.indexOf("unknown ctl command"));
        List<String> commands = Arrays.stream(
                        Ctl.class.getAnnotation(Command.class).subcommands())
                .map(command -> command.getAnnotation(Command.class).name())
                .toList();

        assertThat(commands).contains("status", "views");
        assertThat(accepted.split("[^a-z-]+")).containsAll(commands);
    }
}
