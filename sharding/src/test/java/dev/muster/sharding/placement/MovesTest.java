package dev.muster.sharding.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.muster.sharding.placement.Peer.Standing;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class MovesTest {
    private static final int SHARDS = 32;
    private static final Moves MOVES = new Moves(SHARDS, 4);
    private static final Peer A = new Peer(Host.at("a:1"), Standing.SETTLED);
    private static final Peer B = new Peer(Host.at("b:1"), Standing.SETTLED);
    private static final Peer C = new Peer(Host.at("c:1"), Standing.SETTLED);

    @ParameterizedTest
    @EnumSource(
            value = Standing.class,
            names = {"CHANGING", "UNREACHABLE"})
    void a_member_that_comes_goes_or_is_unreachable_gets_no_shard_and_stops_all_moves(Standing standing) {
        List<Peer> peers = List.of(A, new Peer(Host.at("b:1"), standing));

        assertThat(MOVES.placement(Set.of("a:1", "b:1"), peers).orElseThrow().hosts())
                .containsExactly(Host.at("a:1"));
        assertThat(due(allOn("b:1", "a:1"), Set.of(), peers)).isEmpty();
    }

    @Test
    void beside_an_outdated_member_only_what_is_above_a_quarter_more_than_its_share_moves() {
        Peer outdated = new Peer(Host.at("a:1"), Standing.OUTDATED);
        Moves many = new Moves(SHARDS, SHARDS);
        SortedMap<String, SortedSet<ShardId>> hosted = new TreeMap<>(allOn("a:1", "b:1"));
        Placement placement =
                many.placement(hosted.keySet(), List.of(outdated, B)).orElseThrow();

        assertThat(many.due(placement, hosted, Set.of(), List.of(A, B))).hasSize(SHARDS / 2);
        SortedSet<ShardId> due = many.due(placement, hosted, Set.of(), List.of(outdated, B));
        assertThat(due).hasSize(SHARDS * 3 / 8);
        hosted.get("a:1").removeAll(due);
        hosted.get("b:1").addAll(due);
        assertThat(many.due(placement, hosted, Set.of(), List.of(outdated, B))).isEmpty();
    }

    @Test
    void all_shards_are_placed_once_enough_are_in_use_on_several_hosts_that_are_all_there() {
        List<ShardId> six = IntStream.range(0, 6).mapToObj(ShardId::new).toList();
        Map<String, List<ShardId>> hosted = Map.of("a:1", six, "b:1", List.of());

        assertThat(MOVES.placesAll(hosted, List.of(A, B))).isTrue();
        assertThat(MOVES.placesAll(Map.of("a:1", six.subList(0, 5), "b:1", List.of()), List.of(A, B)))
                .isFalse();
        assertThat(MOVES.placesAll(Map.of("a:1", six), List.of(A))).isFalse();
        assertThat(MOVES.placesAll(hosted, List.of(A, B, C))).isFalse();
        assertThat(MOVES.placesAll(hosted, List.of(A, new Peer(B.host(), Standing.CHANGING))))
                .isFalse();
    }

    @Test
    void a_member_without_a_region_gets_no_shard_and_does_not_stop_moves() {
        assertThat(MOVES.placement(Set.of("a:1", "b:1"), List.of(A, B, C))
                        .orElseThrow()
                        .hosts())
                .containsExactly(Host.at("a:1"), Host.at("b:1"));
        assertThat(due(allOn("a:1", "b:1"), Set.of(), List.of(A, B, C))).hasSize(4);
    }

    @Test
    void a_region_that_is_no_longer_a_member_stops_all_moves() {
        assertThat(due(allOn("c:1", "a:1", "b:1"), Set.of(), List.of(A, B))).isEmpty();
    }

    @Test
    void without_a_settled_member_there_is_no_placement() {
        assertThat(MOVES.placement(Set.of("b:1"), List.of(A))).isEmpty();
        assertThat(MOVES.placement(Set.of("a:1"), List.of(new Peer(Host.at("a:1"), Standing.CHANGING))))
                .isEmpty();
    }

    @Test
    void moves_under_way_count_and_are_not_named_again() {
        SortedSet<ShardId> first = due(allOn("a:1", "b:1"), Set.of(), List.of(A, B));
        Set<ShardId> moving = new TreeSet<>(first).headSet(first.last());

        SortedSet<ShardId> next = due(allOn("a:1", "b:1"), moving, List.of(A, B));

        assertThat(first).hasSize(4);
        assertThat(next).hasSize(1).doesNotContainAnyElementsOf(moving);
        assertThat(due(allOn("a:1", "b:1"), first, List.of(A, B))).isEmpty();
    }

    @Test
    void what_is_no_limit_is_refused() {
        assertThatIllegalArgumentException().isThrownBy(() -> new Moves(SHARDS, 0));
        assertThatIllegalArgumentException().isThrownBy(() -> new Moves(0, 1));
    }

    private static Map<String, SortedSet<ShardId>> allOn(String full, String... empty) {
        SortedMap<String, SortedSet<ShardId>> hosted = new TreeMap<>();
        for (String address : empty) {
            hosted.put(address, new TreeSet<>());
        }
        hosted.put(full, Placement.of(List.of(Host.at(full)), SHARDS).shardsOf(full));
        return hosted;
    }

    private static SortedSet<ShardId> due(
            Map<String, SortedSet<ShardId>> hosted, Set<ShardId> moving, List<Peer> peers) {
        return MOVES.due(MOVES.placement(hosted.keySet(), peers).orElseThrow(), hosted, moving, peers);
    }
}
