package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RerunCommandTest {
    @Test
    void reruns_a_plan_with_failsafe_in_the_same_network_mode() {
        String command = new RerunCommand("com.example.VisitsIT", "nothing_is_lost", List.of())
                .format(42, Optional.of("target/cluster/VisitsIT.nothing_is_lost-1/plan.txt"), Optional.of("proxy"));

        assertThat(command)
                .isEqualTo("mvn verify -Dit.test=VisitsIT#nothing_is_lost -Dcluster.seed=42"
                        + " -Dcluster.plan=target/cluster/VisitsIT.nothing_is_lost-1/plan.txt -Dcluster.network=proxy");
    }

    @Test
    void quotes_the_dollar_sign_of_a_nested_class_for_the_shell() {
        String command = new RerunCommand("com.example.VisitsIT$Three", "form", List.of())
                .format(7, Optional.empty(), Optional.empty());

        assertThat(command).isEqualTo("mvn verify -Dit.test='VisitsIT$Three#form' -Dcluster.seed=7");
    }

    @Test
    void reruns_a_unit_test_with_surefire() {
        String command =
                new RerunCommand("VisitsTest", "form", List.of()).format(7, Optional.empty(), Optional.empty());

        assertThat(command).isEqualTo("mvn verify -Dtest=VisitsTest#form -Dcluster.seed=7");
    }

    @Test
    void keeps_the_options_of_the_run() {
        String command = new RerunCommand("VisitsIT", "form", List.of("cluster.stall-bound=10s"))
                .format(7, Optional.empty(), Optional.empty());

        assertThat(command).endsWith(" -Dcluster.seed=7 -Dcluster.stall-bound=10s");
    }
}
