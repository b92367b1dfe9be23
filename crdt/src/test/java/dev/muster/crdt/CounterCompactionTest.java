package dev.muster.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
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

    private static PNCounter counter(Delta... received) {
        Shard shard = Shard.EMPTY;
        for (Delta delta : received) {
            shard = shard.join(delta).shard();
        }
        return PNCounter.in(shard, KEY);
    }
}
