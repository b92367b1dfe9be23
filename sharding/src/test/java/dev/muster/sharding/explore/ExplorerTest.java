package dev.muster.sharding.explore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.explore.Scenario.Change;
import dev.muster.simulation.Explorer;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Explores every interleaving of small scenarios. Messages must be handled in order and at most once, none may be lost
 * without a crash or held forever, and an entity may have only one live activation.
 */
@Tag("extended")
class ExplorerTest {
    private static final Logger LOG = LoggerFactory.getLogger(ExplorerTest.class);
    private static final List<Integer> ONE_ON_EACH = List.of(0, 1);
    private static final List<Integer> THREE = List.of(0, 0, 1);
    private static final Scenario FLUSHED_LATE =
            Scenario.of(List.of(1), 2).handingOff(2).surrendering(1).retrying(1);
    private static final Scenario LEAVING_SLOWLY =
            Scenario.of(ONE_ON_EACH, 2).handingOff(1).surrendering(1).changing(Change.LEAVING);

    @Test
    void an_entity_is_activated_and_passivated_under_two_senders() {
        isRight(Scenario.of(ONE_ON_EACH, 2).passivating(1));
    }

    @Test
    void an_entity_is_passivated_twice() {
        isRight(Scenario.of(List.of(1), 3).passivating(2));
    }

    @Test
    void a_shard_is_handed_off_under_two_senders_with_or_without_its_queues() {
        isRight(Scenario.of(ONE_ON_EACH, 2).handingOff(1).handingBack());
    }

    @Test
    void messages_are_handed_back_twice() {
        isRight(Scenario.of(List.of(1), 3).handingOff(2).handingBack());
    }

    @Test
    void the_owner_crashes_while_it_hands_back() {
        isRight(Scenario.of(List.of(1), 2).handingOff(1).handingBack().crashing());
    }

    @Test
    void a_shard_is_handed_off_while_an_entity_passivates() {
        isRight(Scenario.of(THREE, 1).passivating(1).handingOff(1));
    }

    @Test
    void a_shard_is_handed_off_and_back_again() {
        isRight(Scenario.of(ONE_ON_EACH, 1).handingOff(2).passivating(1));
    }

    @Test
    void an_abandoned_hand_off_is_restarted() {
        isRight(Scenario.of(ONE_ON_EACH, 1).handingOff(2).surrendering(1).passivating(1));
    }

    @Test
    void a_flush_from_an_abandoned_hand_off_arrives_during_the_next_one() {
        isRight(FLUSHED_LATE);
    }

    @Test
    void locate_requests_are_retried_prematurely() {
        isRight(Scenario.of(ONE_ON_EACH, 1).handingOff(1).retrying(2));
    }

    @Test
    void the_owner_crashes() {
        isRight(Scenario.of(ONE_ON_EACH, 2).crashing());
    }

    @Test
    void the_owner_crashes_in_a_hand_off_or_a_passivation() {
        isRight(Scenario.of(ONE_ON_EACH, 1).handingOff(1).passivating(1).crashing());
    }

    @Test
    void a_shard_moves_to_a_node_that_has_no_lease_yet() {
        isRight(Scenario.of(ONE_ON_EACH, 2).handingOff(1).changing(Change.JOINING));
    }

    @Test
    @Tag("slow")
    void the_owner_leaves_slowly() {
        isRight(LEAVING_SLOWLY);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void a_planted_fault_is_found(Fault fault) {
        Explorer.Result<Step> result = ExplorableWorld.explore(scenarioOf(fault), fault);

        LOG.info("{} after {} states: {}", fault, result.states(), result.violation());
        assertThat(result.violation()).contains(Violation.class.getSimpleName());
    }

    /** Returns the smallest scenario that exposes the fault. */
    private static Scenario scenarioOf(Fault fault) {
        return switch (fault) {
            case NONE -> Scenario.of(ONE_ON_EACH, 2);
            case CLOSES_WITHOUT_A_LOOK, PUTS_INTO_CLOSED_MAILBOXES ->
                Scenario.of(ONE_ON_EACH, 2).passivating(1);
            case NO_IN_FLIGHT_COUNT, OPENS_ON_A_GUESS, STOPS_WITH_ENTITIES_IN_MEMORY ->
                Scenario.of(ONE_ON_EACH, 2).handingOff(1);
            case KEEPS_ROUTES_TO_REMOVED_MEMBERS -> Scenario.of(ONE_ON_EACH, 2).crashing();
            case HOLDS_RETURNED_MESSAGES_LAST, STOPS_WITHOUT_CONFIRMATIONS ->
                Scenario.of(List.of(1), 2).handingOff(1).handingBack();
            case IGNORES_ROUNDS -> FLUSHED_LATE;
            case ANSWERS_WITHOUT_A_LEASE ->
                Scenario.of(ONE_ON_EACH, 2).handingOff(1).changing(Change.JOINING);
            case FORGETS_THAT_IT_LEAVES, STOPS_BEFORE_IT_IS_AT_REST -> LEAVING_SLOWLY;
        };
    }

    private static void isRight(Scenario scenario) {
        Explorer.Result<Step> result = ExplorableWorld.explore(scenario, Fault.NONE);

        LOG.info("{} states: {}", result.states(), scenario);
        assertThat(result.violation()).as("%s %s", scenario, result.schedule()).isEmpty();
    }
}
