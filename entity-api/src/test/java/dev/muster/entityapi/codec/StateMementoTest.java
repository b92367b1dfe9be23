package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.sharding.WireBean;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;

class StateMementoTest {
    private final Board board = new Board();

    @WireBean
    public static class Board {
        public long total;
        public Map<Long, String> best = new TreeMap<>(Comparator.reverseOrder());
        public int[][] grid = {{1}};
        public ObjectNode notes = JsonNodeFactory.instance.objectNode();
        transient Set<String> index = new HashSet<>(Set.of("ann"));
        transient Map<String, String> sharedCache = new ConcurrentHashMap<>();
    }

    @Test
    void restores_the_same_objects_with_their_comparators_and_indexes() {
        board.best.put(5L, "ann");
        StateMemento memento = StateMemento.of(List.of(board), new KnownImmutables());
        assertThat(memento.hasChanged()).isFalse();
        board.total = 7;
        board.best.put(7L, "bob");
        board.best = Map.of();
        board.grid[0][0] = 7;
        board.notes.put("by", "bob");
        board.index.add("bob");

        assertThat(memento.restore()).isTrue();

        board.best.put(9L, "eve");
        assertThat(board.best.keySet()).containsExactly(9L, 5L);
        assertThat(board.total).isZero();
        assertThat(board.grid[0]).containsExactly(1);
        assertThat(board.notes).isEmpty();
        assertThat(board.index).containsExactly("ann");
    }

    @Test
    void restores_a_large_array() {
        board.grid = new int[1][50_000];
        StateMemento memento = StateMemento.of(board, new KnownImmutables());
        board.grid[0][49_999] = 7;

        memento.restore();

        assertThat(board.grid[0]).containsOnly(0);
    }

    @Test
    void leaves_a_transient_cache_to_the_threads_that_share_it() {
        StateMemento memento = StateMemento.of(board, new KnownImmutables());
        board.sharedCache.put("rate", "1.1");

        memento.restore();

        assertThat(board.sharedCache).containsKey("rate");
    }

    @Test
    void keeps_transient_data_if_nothing_else_has_changed() {
        StateMemento memento = StateMemento.of(board, new KnownImmutables());
        board.index.add("bob");

        memento.restore();

        assertThat(board.index).contains("bob");
    }

    @Test
    void restores_an_element_before_the_index_that_sorts_it() {
        Board other = new Board();
        other.total = 1;
        Set<Board> ranking = new TreeSet<>(Comparator.comparingLong(each -> each.total));
        ranking.addAll(List.of(board, other));
        StateMemento memento = StateMemento.of(List.of(board, other, ranking), new KnownImmutables());
        ranking.remove(board);
        board.total = 1;

        memento.restore();

        assertThat(ranking).containsExactly(board, other);
    }
}
