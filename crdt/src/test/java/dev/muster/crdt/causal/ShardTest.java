package dev.muster.crdt.causal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.crdt.OperationLog;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks the join-semilattice and delta laws on states that three replicas reach through random writes of every type.
 */
@Tag("extended")
class ShardTest {
    private static final int SEEDS = Seeds.share(1000);
    private static final int REPLICAS = 3;

    /** Three replicas that write and exchange deltas and states. */
    private static final class History {
        final OperationLog log = new OperationLog("map" + Key.DIVIDER + "key");
        final List<Shard> shards = new ArrayList<>(Collections.nCopies(REPLICAS, Shard.EMPTY));
        final List<Delta> deltas = new ArrayList<>();
        final Random random;

        History(int seed) {
            random = new Random(seed);
            int steps = random.nextInt(40);
            for (int step = 0; step < steps; step++) {
                step();
                for (Shard shard : shards) {
                    assertThat(log.shown(shard))
                            .as("seed %d step %d %s", seed, step, shard)
                            .isEqualTo(log.specified(shard.context()));
                }
            }
        }

        private void step() {
            int at = random.nextInt(REPLICAS);
            Shard shard = shards.get(at);
            Shard other = shards.get(random.nextInt(REPLICAS));
            Delta delta = switch (random.nextInt(5)) {
                case 0 -> other.whole();
                case 1 -> deltas.isEmpty() ? Delta.EMPTY : deltas.get(random.nextInt(deltas.size()));
                case 2 -> other.delta(other.context().subtract(shard.context()), 1 + random.nextInt(100));
                default -> log.write(shard, at + 1, random);
            };
            deltas.add(delta);
            shards.set(at, shard.join(delta).shard());
        }
    }

    private static Shard joined(Shard shard, Delta... deltas) {
        Shard joined = shard;
        for (Delta delta : deltas) {
            joined = joined.join(delta).shard();
        }
        return joined;
    }

    @Test
    void every_replica_matches_the_model_of_the_operations_it_has_observed() {
        for (int seed = 0; seed < SEEDS; seed++) {
            assertThat(new History(seed).shards).hasSize(REPLICAS);
        }
    }

    @Test
    void join_is_commutative_associative_and_idempotent() {
        for (int seed = 0; seed < SEEDS; seed++) {
            List<Shard> shards = new History(seed).shards;
            Delta a = shards.get(0).whole();
            Delta b = shards.get(1).whole();
            Delta c = shards.get(2).whole();
            Shard all = joined(Shard.EMPTY, a, b, c);

            assertThat(joined(Shard.EMPTY, a)).as("whole, seed %d", seed).isEqualTo(shards.get(0));
            assertThat(joined(shards.get(1), a)).as("seed %d", seed).isEqualTo(joined(shards.get(0), b));
            assertThat(joined(shards.get(0), joined(shards.get(1), c).whole()))
                    .as("associative, seed %d", seed)
                    .isEqualTo(all);
            assertThat(joined(all, a, b, c, all.whole()))
                    .as("idempotent, seed %d", seed)
                    .isEqualTo(all);
        }
    }

    @Test
    void reordered_and_duplicated_deltas_produce_the_same_state() {
        for (int seed = 0; seed < SEEDS; seed++) {
            History history = new History(seed);
            Shard byStates = Shard.EMPTY;
            for (Shard shard : history.shards) {
                byStates = joined(byStates, shard.whole());
            }
            List<Delta> deltas = new ArrayList<>(history.deltas);
            deltas.addAll(history.deltas.subList(0, deltas.size() / 2));
            Collections.shuffle(deltas, new Random(seed));

            assertThat(joined(Shard.EMPTY, deltas.toArray(new Delta[0])))
                    .as("seed %d", seed)
                    .isEqualTo(byStates);
        }
    }

    @Test
    void shards_with_equal_contexts_are_equal_and_have_equal_hashes() {
        for (int seed = 0; seed < SEEDS; seed++) {
            List<Shard> shards = new History(seed).shards;
            for (Shard one : shards) {
                for (Shard other : shards) {
                    boolean isSame = one.context().equals(other.context());
                    assertThat(one.equals(other)).as("seed %d", seed).isEqualTo(isSame);
                    assertThat(one.hash(seed) == other.hash(seed))
                            .as("seed %d", seed)
                            .isEqualTo(isSame);
                }
            }
        }
    }

    @Test
    void size_limited_deltas_never_expose_a_state_that_no_replica_had() {
        for (int seed = 0; seed < SEEDS; seed++) {
            History history = new History(seed);
            Shard from = history.shards.get(0);
            Shard to = history.shards.get(1);
            CausalContext missing = from.context().subtract(to.context());
            int parts = 0;
            while (!missing.isEmpty()) {
                Delta part = from.delta(missing, 1);
                assertThat(part.isEmpty()).as("seed %d", seed).isFalse();
                missing = missing.subtract(part.context());
                to = joined(to, part);
                assertThat(history.log.shown(to))
                        .as("seed %d part %d", seed, parts++)
                        .isEqualTo(history.log.specified(to.context()));
            }
            assertThat(to).as("seed %d", seed).isEqualTo(joined(history.shards.get(1), from.whole()));
        }
    }

    @Test
    void a_removed_key_leaves_nothing_but_its_dots_and_does_not_come_back() {
        Key key = new Key("key", Key.Type.SET);
        Delta addition = Shard.EMPTY.written(1, key, new byte[] {1}, CausalContext.EMPTY);
        Shard shard = joined(Shard.EMPTY, addition);

        shard = joined(shard, shard.removed(1, shard.key(key).dots()));
        Shard forgotten = shard.withoutReplacementsIn(shard.context());

        assertThat(joined(forgotten, addition)).isEqualTo(shard);
        assertThat(forgotten.size()).isZero();
        assertThat(forgotten.replacementCount()).isZero();
        assertThat(forgotten.context().runCount()).isEqualTo(1);
        forgotten.forEachKeyFrom(key, store -> {
            throw new AssertionError("no key must be left, was " + store.key());
        });
    }

    @Test
    void many_scattered_writes_are_removed_by_several_removals_of_a_bounded_size() {
        Key key = new Key("key", Key.Type.SET);
        Key other = new Key("other", Key.Type.SET);
        Shard shard = Shard.EMPTY;
        for (int i = 0; i < 6000; i++) {
            byte[] content = {(byte) (i >> 8), (byte) i};
            shard = joined(shard, shard.written(1, i % 2 == 0 ? key : other, content, CausalContext.EMPTY));
        }

        Delta removal = shard.removed(2, shard.key(key).dots());

        assertThat(removal.replacements())
                .hasSize(3)
                .allMatch(part -> part.replaced().runCount() <= 1024);
        assertThat(joined(shard, removal).key(key).isEmpty()).isTrue();
        assertThat(joined(shard, removal).key(other).contents()).isEqualTo(3000);
    }

    /**
     * A join that kept only the newest write of each replica would depend on delivery order: the newest write may be
     * removed, while the write it displaced stays in effect on replicas that never held both. Only a write itself
     * determines what it replaces.
     */
    @Test
    void a_newer_write_of_the_same_replica_removes_only_the_writes_it_replaced() {
        Key key = new Key("key", Key.Type.SET);
        Delta old = new Delta(List.of(new Write(new Dot(1, 1), key, new byte[] {1})), List.of(), CausalContext.EMPTY);
        Delta newer = new Delta(List.of(new Write(new Dot(1, 5), key, new byte[] {1})), List.of(), CausalContext.EMPTY);
        Delta removal = new Delta(List.of(), List.of(), CausalContext.of(new Dot(1, 5)));

        Shard normalized = joined(Shard.EMPTY, old, newer, new Delta(List.of(), List.of(), old.context()), removal);

        assertThat(joined(Shard.EMPTY, old, newer, removal))
                .isEqualTo(joined(Shard.EMPTY, newer, removal, old))
                .isNotEqualTo(normalized);
    }
}
