package dev.muster.crdt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import java.util.Arrays;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests that the garbage collection of a counter's metadata changes no member's value. */
class CounterCompactionTest {
    private static final Key KEY = new Key("visits", Key.Type.COUNTER);
    private static final long A = 1;
    private static final long B = 2;
    private static final long C = 3;

    @Test
    void a_partial_compaction_does_not_convey_the_reset_of_another_replica() {
        Delta addedByC = counter().totalled(C, 5);
        Delta deletedByA = counter(addedByC).deleted(A);
        Delta addedByB = counter(addedByC).totalled(B, 6);
        Delta resetByB = counter(addedByC, addedByB).reset(B);

        Delta compacted =
                counter(addedByC, deletedByA, addedByB, resetByB).settledAsOf(A, counter(addedByC, deletedByA));

        assertThat(compacted.isEmpty()).isFalse();
        assertThat(counter(addedByC, deletedByA, addedByB, compacted).value()).isEqualTo(6);
        assertThat(counter(addedByC, deletedByA, addedByB, compacted, resetByB).value())
                .isZero();
    }

    @Test
    void a_reset_stays_until_the_members_have_the_total_that_includes_it() {
        Delta addedByC = counter().totalled(C, 1000);
        Delta takenOverByB = counter(addedByC).retired(B, CausalContext.of(C, 1, 1));
        Delta resetByA = counter(addedByC, takenOverByB).reset(A);
        PNCounter confirmed = counter(addedByC, takenOverByB, resetByA);
        Delta foldedByB = confirmed.settled(B);
        PNCounter folded = counter(addedByC, takenOverByB, resetByA, foldedByB);

        Delta early = folded.settled(A, confirmed);
        Delta late = folded.settled(A, folded);

        assertThat(counter(addedByC, takenOverByB, resetByA, early).value()).isZero();
        PNCounter collected = counter(addedByC, takenOverByB, resetByA, foldedByB, late);
        assertThat(collected.value()).isZero();
        assertThat(collected.unsettled(A).isEmpty()).isTrue();
    }

    @Test
    void a_reset_that_other_nodes_could_not_read_fails() {
        Delta[] totals = LongStream.rangeClosed(1, CounterContent.MAX_REPLICAS + 1)
                .mapToObj(replica -> counter().totalled(replica, 1))
                .toArray(Delta[]::new);
        PNCounter largest = counter(Arrays.copyOf(totals, CounterContent.MAX_REPLICAS));

        assertThat(largest.reset(A).isEmpty()).isFalse();
        assertThatIllegalStateException()
                .isThrownBy(() -> counter(totals).reset(A))
                .withMessageContaining("[visits] has records of more than 2048 nodes");
    }

    @Test
    void a_deletion_whose_markers_were_all_dropped_leaves_no_write() {
        Delta added = counter().totalled(B, 5);
        Delta deleted = counter(added).deleted(A);
        Delta emptied = counter(added, deleted).settledAsOf(A, counter(added, deleted));

        Delta collected = counter(added, deleted, emptied).settled(A);

        assertThat(counter(added, deleted, emptied, collected).writes().isEmpty())
                .isTrue();
    }

    private static PNCounter counter(Delta... received) {
        Shard shard = Shard.EMPTY;
        for (Delta delta : received) {
            shard = shard.join(delta).shard();
        }
        return PNCounter.in(shard, KEY);
    }
}
