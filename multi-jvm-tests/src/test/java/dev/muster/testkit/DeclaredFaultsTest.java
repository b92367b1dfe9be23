package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.faults.FaultKind;
import dev.muster.faults.Slowness;
import dev.muster.testkit.network.DeclaredFaults;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeclaredFaultsTest {
    @Test
    void only_link_faults_need_a_network() {
        DeclaredFaults declared =
                DeclaredFaults.of(FaultKind.CRASH, FaultKind.DELAY, FaultKind.CLOCK, FaultKind.PARTITION);

        assertThat(declared.networkKinds()).containsExactly(FaultKind.PARTITION, FaultKind.DELAY);
        assertThat(DeclaredFaults.of(FaultKind.DISK_FULL).networkKinds()).isEmpty();
    }

    @Test
    void rejects_an_undeclared_fault_and_shows_how_to_declare_it() {
        DeclaredFaults declared = DeclaredFaults.of(FaultKind.PARTITION);

        declared.requireDeclared(FaultKind.PARTITION);
        declared.requireDeclared(FaultKind.PAUSE);
        assertThatThrownBy(() -> declared.requireDeclared(FaultKind.LOSS))
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("a fault of kind LOSS must be declared before it is used: "
                        + "@ClusterTest(faults = {FaultKind.PARTITION, FaultKind.LOSS})");
    }

    @Test
    void simulator_only_faults_can_be_neither_declared_nor_used() {
        assertThat(Arrays.asList(FaultKind.BLOCK, FaultKind.JITTER)).allSatisfy(kind -> {
            assertThatThrownBy(() -> DeclaredFaults.of(kind)).isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> DeclaredFaults.NONE.requireDeclared(kind))
                    .isInstanceOf(IllegalArgumentException.class);
        });
    }

    @Test
    void converts_slices_and_gaps_to_a_cpu_share() {
        Slowness slowness = Slowness.starved().withGap(40_000_000, 140_000_000);

        assertThat(NodeFaultExecutor.cpuShare(slowness)).isEqualTo(0.1);
    }

    @ParameterizedTest
    @CsvSource({"20s, 20000", "1.5s, 1500", "300ms, 300", "2m, 120000", "1h, 3600000"})
    void parses_a_duration(String text, long millis) {
        assertThat(DurationOptionParser.parse("duration", text)).hasMillis(millis);
    }

    @ParameterizedTest
    @CsvSource({"20", "s", "-1s", "20 s", "''", "1.s"})
    void rejects_a_malformed_duration(String text) {
        assertThatThrownBy(() -> DurationOptionParser.parse("duration", text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("duration must be a number with ms, s, m or h, such as 20s, was '" + text + "'");
    }
}
