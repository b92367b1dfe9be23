package dev.muster.entities.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.entities.delivery.DeliverySimulation.Fault;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that despite network faults and crashes, each stored message is handled exactly once and in order. */
@Tag("extended")
class DeliverySimulationTest {
    private static final int SEEDS = 10_000;

    private static LongStream seedsThatFail(Fault fault, int seeds) {
        return LongStream.range(0, seeds).filter(seed -> new DeliverySimulation(seed, fault).run() != null);
    }

    @Test
    void each_message_is_handled_once_and_in_order() {
        assertThat(seedsThatFail(Fault.NONE, Seeds.share(SEEDS))
                        .mapToObj(seed -> seed + ": " + new DeliverySimulation(seed, Fault.NONE).run()))
                .isEmpty();
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void every_injected_bug_is_detected(Fault fault) {
        assertThat(seedsThatFail(fault, SEEDS).findFirst()).isPresent();
    }
}
