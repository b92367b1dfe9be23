package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.runtime.config.SettingsReader;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TlsSettingsTest {
    @Test
    void pem_files_can_be_named_in_the_environment() {
        TlsSettings tls = fromEnvironment(Map.of(
                "MUSTER_TLS_KEY_STORE", "tls.key",
                "MUSTER_TLS_CERTIFICATE", "~/tls.crt",
                "MUSTER_TLS_TRUST_STORE", "ca.crt"));

        assertThat(tls)
                .extracting(TlsSettings::keyStore, TlsSettings::certificate, TlsSettings::trustStore)
                .containsExactly(
                        Path.of("tls.key"), Path.of(System.getProperty("user.home"), "tls.crt"), Path.of("ca.crt"));
    }

    @Test
    void a_certificate_without_a_key_does_not_silently_leave_tls_off() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> fromEnvironment(Map.of("MUSTER_TLS_CERTIFICATE", "tls.crt")))
                .withMessageContaining("muster.tls.certificate needs the private key");
    }

    private static TlsSettings fromEnvironment(Map<String, String> environment) {
        Config builder = ConfigFactory.parseMap(Map.of("muster.cluster-name", "demo"));
        Config merged = SettingsReader.fromClassPath().merge(builder, ConfigFactory.empty(), environment);
        return SettingsReader.read(merged, null).network().tls();
    }
}
