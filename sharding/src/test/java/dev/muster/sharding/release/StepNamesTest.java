package dev.muster.sharding.release;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.EntityType;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.codec.TypeProtocol;
import java.util.List;
import org.junit.jupiter.api.Test;

class StepNamesTest {
    private static final class Trip extends Workflow<Trip, Trip.Plan> {
        record Plan() {}

        Trip(List<String> steps) {
            steps.forEach(name -> step(name, plan -> nothing()));
        }
    }

    private static List<TypeProtocol> release(String... steps) {
        return List.of(TestProtocols.of(EntityType.of(Trip.class, () -> new Trip(List.of(steps)))));
    }

    private static Contract joined(Contract before, List<TypeProtocol> release) {
        String stored = String.join("\n", before.joinedBy(release).toText());
        return Contract.ofText(stored.lines().toList());
    }

    @Test
    void each_node_of_a_release_is_told_which_steps_it_has_lost_and_none_is_refused() {
        List<TypeProtocol> second = release("flight", "car");
        Contract contract = joined(Contract.NONE, release("flight", "hotel; by\nthe, sea"));

        for (int node = 0; node < 3; node++) {
            contract = joined(contract, second).settledBy(second);

            assertThat(contract.losses(second)).isEmpty();
            assertThat(contract.missingSteps(second))
                    .singleElement()
                    .asString()
                    .startsWith("Trip: this release does not have the steps [hotel; by\nthe, sea]");
        }
    }

    @Test
    void a_step_that_is_added_is_missed_only_after_a_rollback() {
        List<TypeProtocol> first = release("flight");
        List<TypeProtocol> second = release("flight", "car");
        Contract contract = joined(joined(Contract.NONE, first), second);

        assertThat(contract.missingSteps(second)).isEmpty();
        assertThat(joined(contract, first).missingSteps(first))
                .singleElement()
                .asString()
                .contains("[car]");
    }

    @Test
    void steps_change_nothing_that_a_former_muster_reads() {
        Contract first = joined(Contract.NONE, release("flight"));
        Contract second = joined(first, release("car"));

        assertThat(second.types()).isEqualTo(first.types());
        assertThat(second.toText())
                .filteredOn(line -> !line.startsWith("> "))
                .isEqualTo(new Contract(first.types()).toText());
        assertThat(release("flight").get(0).entries())
                .isEqualTo(release("car").get(0).entries());
    }
}
