package dev.muster.sharding.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.muster.sharding.cluster.placement.PlacementMember.Eligibility;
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

final class PlacementPolicyTest {
    private static final int SHARDS = 32;
    private static final PlacementPolicy MOVES = new PlacementPolicy(SHARDS, 4);
    private static final PlacementMember A = new PlacementMember(PlacementHost.at("a:1"), Eligibility.ELIGIBLE);
    private static final PlacementMember B = new PlacementMember(PlacementHost.at("b:1"), Eligibility.ELIGIBLE);
    private static final PlacementMember C = new PlacementMember(PlacementHost.at("c:1"), Eligibility.ELIGIBLE);

    @ParameterizedTest
    @EnumSource(
            value = Eligibility.class,
            names = {"JOINING_OR_LEAVING", "UNREACHABLE"})
    void a_joining_leaving_or_unreachable_member_gets_no_shard_and_stops_rebalancing(Eligibility eligibility) {
        List<PlacementMember> peers = List.of(A, new PlacementMember(PlacementHost.at("b:1"), eligibility));

        assertThat(MOVES.computePlacement(Set.of("a:1", "b:1"), peers)
                        .orElseThrow()
                        .hosts())
                .containsExactly(PlacementHost.at("a:1"));
        assertThat(due(allOn("b:1", "a:1"), Set.of(), peers)).isEmpty();
    }

    @Test
    void an_unready_host_gives_up_only_the_shards_above_the_average() {
        PlacementPolicy many = new PlacementPolicy(SHARDS, SHARDS);

        assertThat(many.shardsAboveAverage(List.of("a:1"), allOn("a:1", "b:1"), List.of(A, B))
                        .get("a:1"))
                .hasSize(SHARDS / 2);
        assertThat(many.shardsAboveAverage(List.of("b:1"), allOn("a:1", "b:1"), List.of(A, B)))
                .isEmpty();
    }

    @Test
    void with_an_outdated_member_only_shards_above_125_percent_of_the_mean_move() {
        PlacementMember outdated = new PlacementMember(PlacementHost.at("a:1"), Eligibility.OUTDATED);
        PlacementPolicy many = new PlacementPolicy(SHARDS, SHARDS);
        SortedMap<String, SortedSet<ShardId>> hosted = new TreeMap<>(allOn("a:1", "b:1"));
        HomePlacement placement =
                many.computePlacement(hosted.keySet(), List.of(outdated, B)).orElseThrow();

        assertThat(many.shardsToMove(placement, hosted, Set.of(), List.of(A, B)))
                .hasSize(SHARDS / 2);
        SortedSet<ShardId> due = many.shardsToMove(placement, hosted, Set.of(), List.of(outdated, B));
        assertThat(due).hasSize(SHARDS * 3 / 8);
        hosted.get("a:1").removeAll(due);
        hosted.get("b:1").addAll(due);
        assertThat(many.shardsToMove(placement, hosted, Set.of(), List.of(outdated, B)))
                .isEmpty();
    }

    @Test
    void preallocates_all_shards_once_enough_are_in_use_on_several_stable_hosts() {
        List<ShardId> six = IntStream.range(0, 6).mapToObj(ShardId::new).toList();
        Map<String, List<ShardId>> hosted = Map.of("a:1", six, "b:1", List.of());

        assertThat(MOVES.shouldPreallocateAll(hosted, List.of(A, B))).isTrue();
        assertThat(MOVES.shouldPreallocateAll(Map.of("a:1", six.subList(0, 5), "b:1", List.of()), List.of(A, B)))
                .isFalse();
        assertThat(MOVES.shouldPreallocateAll(Map.of("a:1", six), List.of(A))).isFalse();
        assertThat(MOVES.shouldPreallocateAll(hosted, List.of(A, B, C))).isFalse();
        assertThat(MOVES.shouldPreallocateAll(
                        hosted, List.of(A, new PlacementMember(B.host(), Eligibility.JOINING_OR_LEAVING))))
                .isFalse();
    }

    @Test
    void a_member_without_a_region_gets_no_shard_and_does_not_stop_moves() {
        assertThat(MOVES.computePlacement(Set.of("a:1", "b:1"), List.of(A, B, C))
                        .orElseThrow()
                        .hosts())
                .containsExactly(PlacementHost.at("a:1"), PlacementHost.at("b:1"));
        assertThat(due(allOn("a:1", "b:1"), Set.of(), List.of(A, B, C))).hasSize(4);
    }

    @Test
    void a_region_that_is_no_longer_a_member_stops_all_moves() {
        assertThat(due(allOn("c:1", "a:1", "b:1"), Set.of(), List.of(A, B))).isEmpty();
    }

    @Test
    void there_is_no_placement_without_an_eligible_member() {
        assertThat(MOVES.computePlacement(Set.of("b:1"), List.of(A))).isEmpty();
        assertThat(MOVES.computePlacement(
                        Set.of("a:1"),
                        List.of(new PlacementMember(PlacementHost.at("a:1"), Eligibility.JOINING_OR_LEAVING))))
                .isEmpty();
    }

    @Test
    void shards_in_transit_count_toward_the_limit_and_are_not_selected_again() {
        SortedSet<ShardId> first = due(allOn("a:1", "b:1"), Set.of(), List.of(A, B));
        Set<ShardId> moving = new TreeSet<>(first).headSet(first.last());

        SortedSet<ShardId> next = due(allOn("a:1", "b:1"), moving, List.of(A, B));

        assertThat(first).hasSize(4);
        assertThat(next).hasSize(1).doesNotContainAnyElementsOf(moving);
        assertThat(due(allOn("a:1", "b:1"), first, List.of(A, B))).isEmpty();
    }

    @Test
    void rejects_non_positive_limits() {
        assertThatIllegalArgumentException().isThrownBy(() -> new PlacementPolicy(SHARDS, 0));
        assertThatIllegalArgumentException().isThrownBy(() -> new PlacementPolicy(0, 1));
    }

    private static Map<String, SortedSet<ShardId>> allOn(String full, String... empty) {
        SortedMap<String, SortedSet<ShardId>> hosted = new TreeMap<>();
        for (String address : empty) {
            hosted.put(address, new TreeSet<>());
        }
        hosted.put(
                full, HomePlacement.of(List.of(PlacementHost.at(full)), SHARDS).shardsOf(full));
        return hosted;
    }

    private static SortedSet<ShardId> due(
            Map<String, SortedSet<ShardId>> hosted, Set<ShardId> moving, List<PlacementMember> peers) {
        return MOVES.shardsToMove(MOVES.computePlacement(hosted.keySet(), peers).orElseThrow(), hosted, moving, peers);
    }
}
