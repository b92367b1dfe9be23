package dev.muster.simulation.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.faults.FaultPlan;
import dev.muster.simulation.formation.FormationSimulation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SimTest {
    @TempDir
    private Path folder;

    private SimOptions options(String plan, String... rest) throws IOException {
        Path file = Files.writeString(folder.resolve("plan"), plan);
        String[] args = new String[rest.length + 2];
        System.arraycopy(rest, 0, args, 0, rest.length);
        args[rest.length] = "--plan";
        args[rest.length + 1] = file.toString();
        return SimOptions.parse(args);
    }

    @Test
    void rejects_a_plan_file_that_is_not_utf_8() throws IOException {
        Path file = Files.writeString(folder.resolve("plan"), "\uFEFF1s crash n1 forever", StandardCharsets.UTF_16LE);

        assertThatThrownBy(() -> SimOptions.parse("membership", "--plan", file.toString()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("--plan must be a text file encoded in UTF-8, was " + file);
    }

    @Test
    void rejects_a_plan_that_names_an_unknown_node_before_anything_runs() throws IOException {
        SimOptions three = options("1s pause n3 1s", "membership", "--nodes", "3", "--seed", "7");

        assertThatThrownBy(() -> Sim.validateFaultPlan(three))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("seed 7 cannot run [1s pause n3 1s]: unknown nodes [n3]; the known nodes are [n0, n1, n2];"
                        + " set the number of nodes with --nodes N");
        assertThatCode(() -> Sim.validateFaultPlan(options("1s pause n3 1s", "membership", "--nodes", "4")))
                .doesNotThrowAnyException();
    }

    @Test
    void formation_node_names_start_at_n1() throws IOException {
        SimOptions three = options("1s pause n0 1s", "formation", "--nodes", "3");

        assertThatThrownBy(() -> Sim.validateFaultPlan(three))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("unknown nodes [n0]; the known nodes are [n1, n2, n3]");
        assertThatCode(() -> Sim.validateFaultPlan(options("1s pause n3 1s", "formation", "--nodes", "3")))
                .doesNotThrowAnyException();
    }

    @Test
    void rejects_a_plan_that_cannot_be_simulated_before_anything_runs() throws IOException {
        SimOptions clock = options("1s clock n1 -3h 1m", "membership", "--nodes", "3");

        assertThatThrownBy(() -> Sim.validateFaultPlan(clock))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("[1s clock n1 -10800s 60s]: this fault is not supported, because the simulation has no"
                        + " wall clocks that jump");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--seeds 1 | specify what to simulate",
                "sharding | specify what to simulate",
                "membership --nodes 1 | --nodes must be a whole number between 2 and 10000, was 1",
                "membership --seeds 0 | --seeds must be a whole number between 1 and 1000000, was 0",
                "membership --seed -1 | --seed must be a whole number between 0 and 2147483647, was -1",
                "membership --minutes x | --minutes must be a whole number between 1 and 10000, was x",
                "membership --plan @nowhere | --plan must be a file that can be read, was @nowhere",
                "membership --seeds | --seeds",
                "membership --sedes 1 | --sedes",
                "downing --nodes 3 | downing supports only --seeds, --seed and --experiment, not --nodes 3"
            })
    void rejects_an_invalid_command_line_with_the_reason(String line, String why) {
        assertThatThrownBy(() -> SimOptions.parse(line.split(" ", -1)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(why);
    }

    @Test
    void the_last_value_of_a_repeated_option_wins() {
        SimOptions options = SimOptions.parse("formation", "--seeds", "3", "--seeds", "4", "--minutes", "5");

        assertThat(options.seedsOr(9)).isEqualTo(4);
        assertThat(options.firstSeed()).isEqualTo(1);
        assertThat(options.replayArguments()).isEqualTo(" --minutes 5");
    }

    @Test
    void each_subject_has_experiments_of_its_own() {
        assertThat(SimOptions.parse("downing", "--experiment", "sick").experiment())
                .contains(Experiment.SICK);

        assertThatThrownBy(() -> SimOptions.parse("membership", "--experiment", "sick"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("--experiment must be one of lifeguard, scale, oneway, churn, heal, formation, was sick");
    }

    @Test
    void membership_and_formation_runs_also_reject_a_plan_with_unknown_nodes() {
        FaultPlan plan = FaultPlan.parse("1s pause n9 1s");

        assertThatThrownBy(() -> RandomSwimRun.run(1, 3, 1, Optional.of(plan)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("unknown nodes [n9]; the known nodes are [n0, n1, n2]");
        assertThatThrownBy(() -> FormationSimulation.run(1, 3, plan))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("unknown nodes [n9]; the known nodes are [n1, n2, n3]");
    }

    @Test
    void a_cluster_tolerates_corruption_and_reordering() {
        FaultPlan plan = FaultPlan.parse("10s corruption 0.2 all 60s\n20s reordering 0.3 by=100ms all 60s\n");

        RandomSwimRun.Result result = RandomSwimRun.run(3, 5, 2, Optional.of(plan));

        assertThat(result.violation()).isEmpty();
        assertThat(result.isMild()).isFalse();
    }
}
