package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.runtime.generator.BudgetPath;
import dev.muster.runtime.generator.ownership.GeneratedOwnership;
import dev.muster.runtime.generator.ownership.OwnershipPath;
import dev.muster.runtime.generator.ownership.PlantedFault;
import dev.muster.sharding.InjectedFault;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks for stale reads and overlapping lock holders; the package {@code generator.ownership} describes how. */
@Tag("extended")
class GeneratedOwnershipTest {
    /** The workloads have no outbox messages, workflows or consumers. */
    private static final SeedSearch SEARCH = new SeedSearch(
            GeneratedOwnership::new,
            List.of(OwnershipPath.values(), BudgetPath.values()),
            InjectedFault.REDELIVERY,
            InjectedFault.LOST_CALL_RESULT);

    @Test
    void a_few_generated_workloads_see_one_owner() {
        assertThat(SEARCH.searchConfiguredRange(Seeds.share(40))).isEmpty();
    }

    @Test
    @Tag("chaos")
    void many_generated_workloads_see_one_owner_and_reach_every_rare_path() {
        assertThat(SEARCH.searchConfiguredRange(10_000)).isEmpty();
    }

    /** Each search starts at a seed that finds its fault, and continues in case a change has moved the faults. */
    @ParameterizedTest
    @CsvSource({
        "NO_FENCE_CHECK, 78, A read must contain every write that was acknowledged",
        "NO_LEASE_CHECK, 1, A read must contain every write that was acknowledged",
        "EARLY_LOCK_RELEASE, 1, The holders of a lock must not overlap"
    })
    void the_checks_find_a_planted_fault(PlantedFault fault, long firstSeed, String rule) {
        LongStream seeds = LongStream.range(firstSeed, firstSeed + 500);

        boolean isFound =
                seeds.anyMatch(seed -> findViolation(fault, seed).orElse("").contains(rule));

        assertThat(isFound).as("a seed breaks the rule [%s]", rule).isTrue();
    }

    private static Optional<String> findViolation(PlantedFault fault, long seed) {
        GeneratedOwnership generated = new GeneratedOwnership(seed);
        try (ApplicationKit app = ApplicationKit.of(generated.node(), seed)) {
            fault.plantIn(app.run().cluster());
            generated.run(app, app.run().cluster());
            return Optional.empty();
        } catch (AssertionError violation) {
            return Optional.of(violation.getMessage());
        }
    }

    /** Searches from the command line; see {@link SeedSearch#searchAndExit}. */
    public static void main(String[] arguments) {
        SEARCH.searchAndExit(arguments);
    }
}
