package dev.muster.runtime.startup;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.StartFailure;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PekkoVersionCheckTest {
    @ParameterizedTest
    @ValueSource(strings = {"1.0.3", "1.1.5", "1.1.0-M1", "2.0.0-M4", "2.2.0", "11.2.0"})
    void a_refusal_names_the_version_found_and_the_versions_that_work(String version) {
        assertThatThrownBy(() -> PekkoVersionCheck.requireSupported(version))
                .isInstanceOf(StartFailure.class)
                .hasMessageContainingAll("Pekko " + version, "1.2 and later 1.x");
    }

    @ParameterizedTest
    @ValueSource(strings = {"1.2.0", "1.7.1", "1.8.0-M1", "1.10.0", "1.11.2", "custom"})
    void other_versions_are_accepted(String version) {
        assertThatCode(() -> PekkoVersionCheck.requireSupported(version)).doesNotThrowAnyException();
    }
}
