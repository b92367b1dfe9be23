package dev.muster.entities.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.RequestDelivery.PipeSite;
import org.junit.jupiter.api.Test;

class RestartedPipesTest {
    private static final long SITE = 7;

    private final RestartedPipes first = new RestartedPipes(1);

    @Test
    void a_result_is_valid_whether_or_not_the_restart_of_its_own_instance_was_stored() {
        first.apply(new DeliveryEntry.PipeRestarted(SITE, 9));
        first.restart(SITE);
        first.unstoredEntries().forEach(first::apply);

        PipeSite result = first.describe(SITE);

        assertThat(first.unstoredEntries()).isEmpty();
        assertThat(result.isSupersededBy(9)).isFalse();
        assertThat(result.isSupersededBy(first.storedMark(SITE))).isFalse();
    }

    @Test
    void a_stored_restart_supersedes_only_the_results_of_its_site() {
        RestartedPipes second = new RestartedPipes(2);
        RestartedPipes third = new RestartedPipes(3);

        second.restart(SITE);
        second.unstoredEntries().forEach(second::apply);
        second.storedEntries().forEach(third::apply);

        assertThat(first.describe(SITE).isSupersededBy(third.storedMark(SITE))).isTrue();
        assertThat(first.describe(8).isSupersededBy(third.storedMark(8))).isFalse();
    }
}
