package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.runtime.generator.BudgetPath;
import dev.muster.runtime.generator.Feature;
import dev.muster.runtime.generator.GeneratedApplication;
import dev.muster.runtime.generator.RarePath;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks Muster's guarantees on random applications; the package {@code generator} describes how. */
class GeneratedApplicationsTest {
    private static final SeedSearch SEARCH = new SeedSearch(
            GeneratedApplication::new, List.of(Feature.values(), RarePath.values(), BudgetPath.values()));

    @Test
    void a_few_generated_applications_keep_all_guarantees() {
        assertThat(SEARCH.searchConfiguredRange(Seeds.share(100))).isEmpty();
    }

    @Test
    @Tag("chaos")
    void many_generated_applications_keep_all_guarantees_and_reach_every_rare_path() {
        assertThat(SEARCH.searchConfiguredRange(100_000)).isEmpty();
    }

    /** Searches from the command line; see {@link SeedSearch#searchAndExit}. */
    public static void main(String[] arguments) {
        SEARCH.searchAndExit(arguments);
    }
}
