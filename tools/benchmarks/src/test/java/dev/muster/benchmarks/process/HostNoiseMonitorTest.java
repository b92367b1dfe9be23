package dev.muster.benchmarks.process;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostNoiseMonitorTest {
    @ParameterizedTest
    @CsvSource({
        "0.05, 0.4, 1.1,  false",
        "0.30, 0.4, 1.1,  true",
        "0.05, 3.0, 1.1,  true",
        "0.05, 0.4, 2.0,  true",
        "0.05, 0.4, 0.5,  true"
    })
    void warns_about_external_load_stalls_and_speed_changes(
            double foreignShare, double stallSeconds, double slowdown, boolean isDisturbed) {
        HostNoiseMonitor.NoiseReport noiseReport =
                new HostNoiseMonitor.NoiseReport(foreignShare, stallSeconds, slowdown);

        assertThat(noiseReport.lines()).hasSize(isDisturbed ? 2 : 1);
    }

    @Test
    void reports_plausible_cpu_share_stall_and_slowdown() {
        try (HostNoiseMonitor monitor = HostNoiseMonitor.start()) {
            HostNoiseMonitor.NoiseReport noiseReport = monitor.report();

            assertThat(noiseReport.externalCpuShare()).isBetween(0.0, 1.5);
            assertThat(noiseReport.slowdown()).isPositive();
        }
    }
}
