package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Test;

class SkippedTestsTest {
    static final class OnEarth {
        @Test
        void needs_no_air() {
            Assumptions.abort("this planet has air");
        }

        @Test
        @Disabled("the moon is closed")
        void needs_the_moon() {}

        @Test
        void needs_nothing() {}
    }

    static final class OnTheMoon {
        @BeforeAll
        static void land() {
            Assumptions.abort("there is no rocket");
        }

        @Test
        void needs_no_air() {}
    }

    @Test
    void the_reason_of_each_test_that_was_skipped_is_printed() {
        assertThat(LaunchedTests.of(OnEarth.class, Map.of()).printed().lines())
                .containsExactlyInAnyOrder(
                        "OnEarth.needs_no_air was skipped: this planet has air",
                        "OnEarth.needs_the_moon was skipped: the moon is closed");
    }

    @Test
    void a_class_whose_setup_aborts_is_reported_as_skipped_with_its_reason() {
        assertThat(LaunchedTests.of(OnTheMoon.class, Map.of()).printed().lines())
                .containsExactly("OnTheMoon was skipped: there is no rocket");
    }
}
