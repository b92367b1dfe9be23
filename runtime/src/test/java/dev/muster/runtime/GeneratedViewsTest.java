package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.build.Seeds;
import dev.muster.runtime.generator.views.GeneratedViews;
import dev.muster.runtime.generator.views.PlantedFault;
import dev.muster.runtime.generator.views.ViewPath;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the guarantees of views; the package {@code generator.views} describes how. */
@Tag("extended")
class GeneratedViewsTest {
    private static final SeedSearch SEARCH =
            new SeedSearch(seed -> new GeneratedViews(seed, PlantedFault.NONE), List.<Enum<?>[]>of(ViewPath.values()));

    @Test
    void a_few_generated_views_keep_all_guarantees() {
        assertThat(SEARCH.searchConfiguredRange(Seeds.share(15))).isEmpty();
    }

    @Test
    void a_query_fails_if_a_later_write_replaces_its_included_row_with_a_failure() {
        assertThatCode(() -> run(2839, PlantedFault.NONE)).doesNotThrowAnyException();
    }

    @Test
    @Tag("chaos")
    void many_generated_views_keep_all_guarantees() {
        assertThat(SEARCH.searchConfiguredRange(5_000)).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_seed_with_views_repeats_its_trace() {
        assertThat(run(1, PlantedFault.NONE)).isEqualTo(run(1, PlantedFault.NONE));
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({
        "NOT_REBUILT, only rows of committed states",
        "NOT_INCLUDED, An included row must reflect the acknowledged writes"
    })
    void the_checks_find_a_planted_fault(PlantedFault fault, String rule) {
        assertThatThrownBy(() -> {
                    for (long seed = 1; seed <= 100; seed++) {
                        run(seed, fault);
                    }
                })
                .hasMessageContaining(rule);
    }

    private static String run(long seed, PlantedFault fault) {
        GeneratedViews generated = new GeneratedViews(seed, fault);
        try (ApplicationKit app = ApplicationKit.of(generated.node(), seed)) {
            generated.run(app, app.run().cluster());
            return app.trace();
        }
    }

    /** Searches from the command line; see {@link SeedSearch#searchAndExit}. */
    public static void main(String[] arguments) {
        SEARCH.searchAndExit(arguments);
    }
}
