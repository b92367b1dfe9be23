package dev.muster.sharding.cluster.release;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Workflow;
import java.util.List;
import org.junit.jupiter.api.Test;

class WorkflowStepHistoryTest {
    private static final class Trip extends Workflow<Trip, Trip.Plan> {
        record Plan() {}

        Trip(List<String> steps) {
            steps.forEach(name -> step(name, plan -> nothing()));
        }
    }

    private static List<TypeProtocol> release(String... steps) {
        return List.of(TestProtocols.of(EntityType.of(Trip.class, () -> new Trip(List.of(steps)))));
    }

    private static ReleaseContract joined(ReleaseContract before, List<TypeProtocol> release) {
        String stored = String.join("\n", before.withJoinedTypes(release).toText());
        return ReleaseContract.parse(stored.lines().toList());
    }

    @Test
    void every_node_warns_about_removed_steps_and_none_is_rejected() {
        List<TypeProtocol> second = release("flight", "car");
        ReleaseContract contract = joined(ReleaseContract.EMPTY, release("flight", "hotel; by\nthe, sea"));

        for (int node = 0; node < 3; node++) {
            contract = joined(contract, second).settleTo(second);

            assertThat(contract.findDataLosses(second)).isEmpty();
            assertThat(contract.findMissingSteps(second))
                    .singleElement()
                    .asString()
                    .startsWith("Trip: this release does not have the steps [hotel; by\nthe, sea]");
        }
    }

    @Test
    void an_added_step_is_reported_missing_only_after_a_rollback() {
        List<TypeProtocol> first = release("flight");
        List<TypeProtocol> second = release("flight", "car");
        ReleaseContract contract = joined(joined(ReleaseContract.EMPTY, first), second);

        assertThat(contract.findMissingSteps(second)).isEmpty();
        assertThat(joined(contract, first).findMissingSteps(first))
                .singleElement()
                .asString()
                .contains("[car]");
    }

    @Test
    void steps_do_not_change_the_lines_that_older_muster_versions_read() {
        ReleaseContract first = joined(ReleaseContract.EMPTY, release("flight"));
        ReleaseContract second = joined(first, release("car"));

        assertThat(second.types()).isEqualTo(first.types());
        assertThat(second.toText())
                .filteredOn(line -> !line.startsWith("> "))
                .isEqualTo(new ReleaseContract(first.types()).toText());
        assertThat(release("flight").get(0).protocolLines())
                .isEqualTo(release("car").get(0).protocolLines());
    }
}
