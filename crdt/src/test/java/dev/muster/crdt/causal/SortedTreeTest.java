package dev.muster.crdt.causal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class SortedTreeTest {
    @Test
    void a_tree_behaves_like_a_sorted_set_and_snapshots_do_not_change() {
        for (int seed = 0; seed < 20; seed++) {
            Random random = new Random(seed);
            int range = 1 + random.nextInt(3000);
            SortedTree<Integer> tree = SortedTree.empty(Integer::compare);
            TreeSet<Integer> model = new TreeSet<>();
            SortedTree<Integer> snapshot = tree;
            List<Integer> taken = List.of();
            for (int step = 0; step < 4000; step++) {
                int item = random.nextInt(range);
                boolean isRemoval = random.nextInt(10) < (step < 2000 ? 3 : 7);
                tree = isRemoval ? tree.without(item) : tree.with(item);
                assertThat(isRemoval ? model.remove(item) : model.add(item)).isIn(true, false);
                assertThat(tree.size()).as("seed %d", seed).isEqualTo(model.size());
                if (step == 2000) {
                    snapshot = tree;
                    taken = List.copyOf(model);
                }
            }

            assertThat(items(tree)).as("seed %d", seed).containsExactlyElementsOf(model);
            assertThat(items(snapshot)).as("seed %d", seed).isEqualTo(taken);
            assertThat(tree.last()).isEqualTo(model.isEmpty() ? null : model.last());
            for (int item = 0; item < range; item++) {
                assertThat(tree.find(item) != null).as("seed %d", seed).isEqualTo(model.contains(item));
            }
        }
    }

    @Test
    void a_tree_built_from_a_list_can_be_modified_like_any_other() {
        for (int size : new int[] {0, 1, 64, 65, 4096, 4097, 10_000}) {
            List<Integer> items = new ArrayList<>();
            for (int item = 0; item < size; item++) {
                items.add(2 * item);
            }

            SortedTree<Integer> tree = SortedTree.of(Integer::compare, items);

            assertThat(tree.size()).isEqualTo(size);
            assertThat(items(tree)).isEqualTo(items);
            tree = tree.with(2 * size + 1).with(-1);
            for (int item : items) {
                assertThat(tree.find(item)).isEqualTo(item);
                tree = tree.without(item);
            }
            assertThat(items(tree)).containsExactly(-1, 2 * size + 1);
        }
    }

    @Test
    void iteration_starts_at_the_given_item_and_stops_when_the_visitor_returns_false() {
        SortedTree<Integer> tree = SortedTree.empty(Integer::compare);
        for (int item = 0; item < 1000; item += 2) {
            tree = tree.with(item);
        }
        List<Integer> visited = new ArrayList<>();

        tree.forEachFrom(301, item -> {
            visited.add(item);
            return visited.size() < 100;
        });

        assertThat(visited).hasSize(100).startsWith(302, 304).endsWith(500);
    }

    @Test
    void comparing_two_trees_skips_their_shared_nodes() {
        for (int seed = 0; seed < 20; seed++) {
            Random random = new Random(seed);
            int[] comparisons = {0};
            SortedTree<Integer> before = SortedTree.empty((left, right) -> {
                comparisons[0]++;
                return Integer.compare(left, right);
            });
            for (int item = 0; item < 20_000; item++) {
                before = before.with(random.nextInt(100_000));
            }
            SortedTree<Integer> after = before;
            int changes = random.nextInt(10);
            for (int change = 0; change < changes; change++) {
                int item = random.nextInt(100_000);
                after = random.nextBoolean() ? after.without(item) : after.with(item);
            }
            comparisons[0] = 0;
            List<Integer> gone = new ArrayList<>();
            List<Integer> come = new ArrayList<>();

            before.forEachDifference(after, gone::add, come::add);

            assertThat(comparisons[0]).as("seed %d", seed).isLessThan(5000);
            List<Integer> expectedGone = items(before);
            expectedGone.removeAll(new TreeSet<>(items(after)));
            List<Integer> expectedCome = items(after);
            expectedCome.removeAll(new TreeSet<>(items(before)));
            assertThat(gone).as("seed %d", seed).isEqualTo(expectedGone);
            assertThat(come).as("seed %d", seed).isEqualTo(expectedCome);
        }
    }

    private static List<Integer> items(SortedTree<Integer> tree) {
        List<Integer> items = new ArrayList<>();
        tree.forEach(items::add);
        return items;
    }
}
