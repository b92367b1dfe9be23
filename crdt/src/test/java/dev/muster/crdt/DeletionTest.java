package dev.muster.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DeltaSplitter;
import dev.muster.crdt.causal.HybridTime;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.ValueDeletion;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/**
 * A node may crash between two steps of a large deletion, so no step may expose a write that had lost to a concurrent
 * one.
 */
class DeletionTest {
    private static final Key MAP = new Key("map", Key.Type.MAP);
    private static final byte[] WINNER = {1};
    private static final byte[] LOSER = {2};

    @Test
    void a_partial_deletion_does_not_restore_an_element_whose_removal_won() {
        Key key = MAP.in("set", Key.Type.REMOVE_WINS_SET);
        RWSet empty = RWSet.in(Shard.EMPTY, key);

        assertThat(stagesOfDeleting(empty.removed(1, LOSER), empty.added(3, LOSER)))
                .noneMatch(shard -> RWSet.in(shard, key).contains(LOSER));
    }

    @Test
    void a_partial_deletion_does_not_enable_a_flag_whose_disabling_won() {
        Key key = MAP.in("flag", Key.Type.DISABLE_WINS_FLAG);
        DWFlag empty = DWFlag.in(Shard.EMPTY, key);

        assertThat(stagesOfDeleting(empty.disabled(1), empty.enabled(3)))
                .noneMatch(shard -> DWFlag.in(shard, key).isEnabled());
    }

    @Test
    void a_partial_deletion_does_not_expose_the_losing_value_of_a_register() {
        Key key = MAP.in("register", Key.Type.REGISTER);
        LWWRegister empty = LWWRegister.in(Shard.EMPTY, key);

        assertThat(stagesOfDeleting(
                        empty.written(new HybridTime(2), 1, WINNER), empty.written(new HybridTime(1), 3, LOSER)))
                .allSatisfy(
                        shard -> assertThat(LWWRegister.in(shard, key).value().orElse(WINNER))
                                .isEqualTo(WINNER));
    }

    /**
     * Returns the shard after each deletion step. In dot order, more writes lie between the winner and the loser than
     * one step removes.
     */
    private static List<Shard> stagesOfDeleting(Delta winner, Delta loser) {
        Key filling = MAP.in("filling", Key.Type.SET);
        Shard shard = Shard.EMPTY.join(winner).shard().join(loser).shard();
        for (int number = 0; number < 2 * DeltaSplitter.MAX_DOTS_PER_STEP; number++) {
            byte[] element = ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
            shard = shard.join(AWSet.in(shard, filling).added(2, element)).shard();
        }
        List<Shard> stages = new ArrayList<>();
        for (Function<Shard, Delta> step : ValueDeletion.ofKey(shard, MAP).toSteps(4)) {
            shard = shard.join(step.apply(shard)).shard();
            stages.add(shard);
        }
        assertThat(stages).hasSizeGreaterThan(2);
        assertThat(shard.size()).isZero();
        return stages;
    }
}
