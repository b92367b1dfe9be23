package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.runtime.generator.BudgetPath;
import dev.muster.runtime.generator.limits.CallWindows;
import dev.muster.runtime.generator.limits.GeneratedLimits;
import dev.muster.runtime.generator.limits.GeneratedOverload;
import dev.muster.runtime.generator.limits.LimitPath;
import dev.muster.runtime.generator.limits.PlantedFault;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the guarantees of rate limits; the package {@code generator.limits} describes how. */
@Tag("extended")
class GeneratedLimitsTest {
    private static final SeedSearch SEARCH = new SeedSearch(
            seed -> new GeneratedLimits(seed, PlantedFault.NONE), List.of(LimitPath.values(), BudgetPath.values()));

    @Test
    void a_few_generated_workloads_keep_their_limit_and_finish() {
        assertThat(SEARCH.searchConfiguredRange(Seeds.share(5))).isEmpty();
    }

    @Test
    @Tag("chaos")
    void many_generated_workloads_keep_their_limit_and_reach_every_rare_path() {
        assertThat(SEARCH.searchConfiguredRange(10_000)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"2, 1.5", "3, 1.5", "24, 10", "37, 10"})
    void an_overloaded_limit_does_mostly_useful_work(long seed, double load) {
        requireUsefulWork(seed, load);
    }

    @ParameterizedTest
    @ValueSource(doubles = {1.5, 10})
    @Tag("chaos")
    void an_overloaded_limit_does_mostly_useful_work_with_any_nesting(double load) {
        LongStream.range(0, 100).forEach(seed -> requireUsefulWork(seed, load));
    }

    /** With little time to spare, even the newest workflow has often waited too long when the limit becomes free. */
    private static void requireUsefulWork(long seed, double load) {
        GeneratedOverload overload =
                new GeneratedOverload(seed, app -> app.run().cluster());

        double share = overload.run(load).usefulShare();

        assertThat(share)
                .as("%s at %s times the limit", overload, load)
                .isGreaterThanOrEqualTo(overload.hasTightDeadline() ? 0.5 : 0.8);
    }

    /** Each search starts at a seed that finds its fault, and continues in case a change has moved the faults. */
    @ParameterizedTest
    @CsvSource({
        "UNLIMITED_COMPENSATION, 2, " + CallWindows.RULE,
        "NEW_WINDOW_AFTER_RESTART, 5, " + CallWindows.RULE,
        "IGNORED_PAUSE, 8, " + GeneratedLimits.PAUSE_RULE
    })
    void the_checks_find_a_planted_fault(PlantedFault fault, long firstSeed, String rule) {
        LongStream seeds = LongStream.range(firstSeed, firstSeed + 500);

        boolean isFound = seeds.anyMatch(seed -> findViolation(fault, seed).contains(rule));

        assertThat(isFound).as("a seed breaks the rule [%s]", rule).isTrue();
    }

    private static String findViolation(PlantedFault fault, long seed) {
        GeneratedLimits generated = new GeneratedLimits(seed, fault);
        try (ApplicationKit app = ApplicationKit.of(generated.node(), seed)) {
            generated.run(app, app.run().cluster());
            return "";
        } catch (AssertionError violation) {
            return violation.getMessage();
        }
    }

    /** Searches from the command line; see {@link SeedSearch#searchAndExit}. */
    public static void main(String[] arguments) {
        SEARCH.searchAndExit(arguments);
    }
}
