package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.runtime.generator.BudgetPath;
import dev.muster.runtime.generator.graphs.Change;
import dev.muster.runtime.generator.graphs.GeneratedGraphs;
import dev.muster.runtime.generator.graphs.GraphPath;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the guarantees of workflows on random graphs; the package {@code generator.graphs} describes how. */
@Tag("extended")
class GeneratedGraphsTest {
    private static final SeedSearch SEARCH =
            new SeedSearch(GeneratedGraphs::new, List.of(GraphPath.values(), Change.values(), BudgetPath.values()));

    @Test
    void a_few_generated_graphs_keep_all_guarantees() {
        assertThat(SEARCH.searchConfiguredRange(Seeds.share(40))).isEmpty();
    }

    @Test
    @Tag("chaos")
    void many_generated_graphs_keep_all_guarantees_and_reach_every_rare_path() {
        assertThat(SEARCH.searchConfiguredRange(10_000)).isEmpty();
    }

    /** Searches from the command line; see {@link SeedSearch#searchAndExit}. */
    public static void main(String[] arguments) {
        SEARCH.searchAndExit(arguments);
    }
}
