package dev.muster.build;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.fail;

import java.net.Socket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Launches failing test classes twice, as Maven does. JUnit finds the policy through its service loader. */
class RerunPolicyTest {
    static class Deterministic {
        @Test
        void fails() {
            fail();
        }

        @ParameterizedTest
        @ValueSource(ints = 1)
        void fails_with_an_argument(int argument) {
            fail("argument " + argument);
        }
    }

    static class WithSocketFixture {
        @Test
        void fails() {
            fail("no fixture: " + SocketFixture.class);
        }
    }

    record SocketFixture(Socket socket) {}

    @Test
    void a_deterministic_test_is_not_rerun() {
        assertThat(countFailures(Deterministic.class)).isEqualTo(2);

        assertThat(countFailures(Deterministic.class)).isZero();
    }

    @Test
    void a_test_whose_fixture_has_a_socket_is_rerun() {
        assertThat(countFailures(WithSocketFixture.class)).isOne();

        assertThat(countFailures(WithSocketFixture.class)).isOne();
    }

    private static long countFailures(Class<?> testClass) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(DiscoverySelectors.selectClass(testClass))
                                .build(),
                        listener);
        return listener.getSummary().getTotalFailureCount();
    }
}
