package dev.muster.build;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.fail;

import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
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

    @Tag("real-time")
    static class TaggedClass {
        @Test
        void fails() {
            fail();
        }

        @TestFactory
        DynamicTest fails_dynamically() {
            return DynamicTest.dynamicTest("fails", () -> fail());
        }
    }

    static class TaggedMethod {
        @Test
        @Tag("real-time")
        void fails() {
            fail();
        }
    }

    static class UntaggedBesideTagged extends TaggedMethod {
        @Test
        void fails_deterministically() {
            fail();
        }
    }

    @Test
    void a_deterministic_test_is_not_rerun() {
        assertThat(countFailures(Deterministic.class)).isEqualTo(2);

        assertThat(countFailures(Deterministic.class)).isZero();
    }

    @Test
    void the_tests_of_a_tagged_class_are_rerun() {
        assertThat(countFailures(TaggedClass.class)).isEqualTo(2);

        assertThat(countFailures(TaggedClass.class)).isEqualTo(2);
    }

    @Test
    void a_tagged_method_is_rerun() {
        assertThat(countFailures(TaggedMethod.class)).isOne();

        assertThat(countFailures(TaggedMethod.class)).isOne();
    }

    @Test
    void a_tagged_method_does_not_allow_a_rerun_of_its_neighbor() {
        assertThat(countFailures(UntaggedBesideTagged.class)).isEqualTo(2);

        assertThat(countFailures(UntaggedBesideTagged.class)).isZero();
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
