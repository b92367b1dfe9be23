package dev.muster.benchmarks.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ExpectedSetTest {
    private final ExpectedSet expected = new ExpectedSet(5, List.of(2, SteadyWriter.WINDOW + 7));
    private final Set<String> replica = new HashSet<>(expected.elements().toList());

    @Test
    void contains_every_other_prefilled_element_and_the_window_of_each_writer() {
        assertThat(replica)
                .hasSize(3 + 2 + SteadyWriter.WINDOW)
                .contains(CrdtTestData.element(0), CrdtTestData.element(2), CrdtTestData.element(4));
    }

    @Test
    void finds_no_difference_in_an_equal_replica() {
        assertThat(expected.compareWith(replica::contains, replica.size()).isEmpty())
                .isTrue();
    }

    @Test
    void finds_a_removed_element_in_the_place_of_a_live_one() {
        replica.remove(CrdtTestData.element(2));
        replica.add(CrdtTestData.element(1));

        ExpectedSet.Difference difference = expected.compareWith(replica::contains, replica.size());

        assertThat(difference).isEqualTo(new ExpectedSet.Difference(1, 1));
    }
}
