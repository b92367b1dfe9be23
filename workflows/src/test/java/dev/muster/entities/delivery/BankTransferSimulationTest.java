package dev.muster.entities.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that despite network faults and crashes, every workflow terminates and moves its money exactly once or not at
 * all.
 */
@Tag("extended")
class BankTransferSimulationTest {
    private static final int SEEDS = Seeds.share(10_000);
    private static final int SEEDS_FOR_A_BUG = 10_000;

    @Test
    void no_transfer_is_half_done_or_done_twice() {
        Map<String, Integer> ends = new TreeMap<>();
        for (long seed = 0; seed < SEEDS; seed++) {
            BankWorkload bank = new BankWorkload(BankWorkload.Fault.NONE);

            assertThat(new DeliverySimulation(seed, DeliverySimulation.Fault.NONE, bank).run())
                    .as("seed %d", seed)
                    .isNull();
            bank.ends().forEach(end -> ends.merge(end, 1, Integer::sum));
        }

        System.out.println("transfers by their end and their legs: " + ends);
        assertThat(ends).containsOnlyKeys("DONE 2", "UNDONE 0", "UNDONE 2");
        assertThat(ends.values()).allMatch(count -> count > SEEDS);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void an_injected_workflow_bug_is_detected_in_the_balances(BankWorkload.Fault fault) {
        assertThat(isFound(DeliverySimulation.Fault.NONE, fault)).isTrue();
    }

    @ParameterizedTest
    @EnumSource(names = {"NOTES_LATE", "FORGETS_UNASKED", "TRUSTS_OLD"})
    void an_injected_delivery_bug_is_detected_in_the_balances(DeliverySimulation.Fault fault) {
        assertThat(isFound(fault, BankWorkload.Fault.NONE)).isTrue();
    }

    private static boolean isFound(DeliverySimulation.Fault ofMessages, BankWorkload.Fault ofWorkflows) {
        return LongStream.range(0, SEEDS_FOR_A_BUG).anyMatch(seed -> {
            BankWorkload bank = new BankWorkload(ofWorkflows);
            return new DeliverySimulation(seed, ofMessages, bank).run() != null && bank.judge() != null;
        });
    }
}
