package dev.muster.runtime.consumer;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.consumer.LayoutElection.Vote;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LayoutElectionTest {
    @ParameterizedTest(name = "another share votes {0}: {1}")
    @CsvSource({"FREE, STRIPES", "UNKNOWN,", "RANGES, RANGES", "STRIPES, STRIPES"})
    void the_votes_of_the_shares_determine_the_layout(Vote other, @Nullable ShareLayout expected) {
        LayoutElection election = new LayoutElection();

        assertThat(election.runRound(() -> completedFuture(List.of(Vote.FREE, other))))
                .isCompletedWithValue(expected);
    }

    @Test
    void a_share_votes_free_only_after_reading_its_offset() {
        LayoutElection election = new LayoutElection();
        assertThat(election.currentVote()).isEqualTo(Vote.UNKNOWN);

        election.onOffsetRead(null);

        assertThat(election.currentVote()).isEqualTo(Vote.FREE);
    }
}
