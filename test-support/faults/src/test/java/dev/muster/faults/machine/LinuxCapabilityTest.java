package dev.muster.faults.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("extended")
class LinuxCapabilityTest {
    @ParameterizedTest(name = "{0} => network {1}, namespaces {2}")
    @CsvSource({
        "000001ffffffffff, true,  true",
        "0000000000000000, false, false",
        "00000000a80435fb, true,  false",
        "00000000a82425fb, false, true"
    })
    void capabilities_are_read_from_the_effective_mask(
            String mask, boolean network, boolean namespaces, @TempDir Path folder) throws IOException {
        Path status = Files.writeString(folder.resolve("status"), "Name:\tjava\nCapEff:\t" + mask + "\n");

        assertThat(LinuxCapability.CAP_NET_ADMIN.isEffectiveIn(status)).isEqualTo(network);
        assertThat(LinuxCapability.CAP_SYS_ADMIN.isEffectiveIn(status)).isEqualTo(namespaces);
        assertThat(LinuxCapability.CAP_NET_ADMIN.isEffectiveIn(folder.resolve("none")))
                .isFalse();
    }
}
