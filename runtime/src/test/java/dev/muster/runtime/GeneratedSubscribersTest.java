package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.build.Seeds;
import dev.muster.runtime.generator.BudgetPath;
import dev.muster.runtime.generator.live.GeneratedSubscribers;
import dev.muster.runtime.generator.live.LivePath;
import dev.muster.runtime.generator.live.PlantedFault;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the guarantees of watches, event feeds and topics; the package {@code generator.live} describes how. */
@Tag("extended")
class GeneratedSubscribersTest {
    private static final SeedSearch SEARCH = new SeedSearch(
            seed -> new GeneratedSubscribers(seed, PlantedFault.NONE), List.of(LivePath.values(), BudgetPath.values()));

    @Test
    void a_few_generated_subscribers_get_all_guarantees() {
        assertThat(SEARCH.searchConfiguredRange(Seeds.share(30))).isEmpty();
    }

    @Test
    @Tag("chaos")
    void many_generated_subscribers_get_all_guarantees_and_reach_every_rare_path() {
        assertThat(SEARCH.searchConfiguredRange(10_000)).isEmpty();
    }

    @Test
    void a_seed_with_subscribers_repeats_its_trace() {
        for (long seed = 1; seed <= 5; seed++) {
            assertThat(run(seed, PlantedFault.NONE)).isEqualTo(run(seed, PlantedFault.NONE));
        }
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({
        "WATCH_AHEAD_OF_COMMIT, A watch must not be ahead of a commit",
        "WATCH_BACK_IN_TIME, A watch must not go back in time",
        "WATCH_STARTS_STALE, The first reply must reflect acknowledged writes",
        "WATCH_STALLS, A watch must end on the final value",
        "EVENT_DROPPED, must not be missed without a gap",
        "EVENT_REPEATED, An event must not be repeated",
        "EVENT_REPLACED_BY_GAP, A gap must not cover a stored event",
        "EVENT_GAP_HIDDEN, must not be missed without a gap",
        "MESSAGE_DROPPED, An accepted message must arrive or be covered by a gap",
        "MESSAGE_GAP_HIDDEN, An accepted message must arrive or be covered by a gap"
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
        GeneratedSubscribers generated = new GeneratedSubscribers(seed, fault);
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
