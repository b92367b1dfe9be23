package dev.muster.sharding.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.membership.NodeId;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.cluster.placement.ShardId;
import dev.muster.sharding.cluster.routing.ControlMessage.HandOffPrepared;
import dev.muster.sharding.cluster.routing.ControlMessage.HandOffWithdrawn;
import dev.muster.sharding.cluster.routing.ControlMessage.PrepareHandOff;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class HandOffCoordinatorTest {
    private final NavigableMap<String, PrepareHandOff> asked = new ConcurrentSkipListMap<>();
    private final HandOffCoordinator handOffs = new HandOffCoordinator(
            "T", HandOffDeadlines.DEFAULT, NodeThreads.standalone("test"), Runnable::run, asked::put);
    private final CompletableFuture<Collection<ShardId>> result = handOffs.prepare(
                    Map.of("a:1", new TreeSet<>(shards(1, 2)), "b:1", new TreeSet<>(shards(3))))
            .toCompletableFuture();

    @Test
    void a_round_asks_the_owners_and_ends_when_all_shards_are_quiesced() {
        assertThat(asked)
                .containsExactly(
                        Map.entry("a:1", new PrepareHandOff("T", List.of(1, 2), 1)),
                        Map.entry("b:1", new PrepareHandOff("T", List.of(3), 1)));

        handOffs.onPrepared(new HandOffPrepared("T", List.of(1, 2), 1));
        handOffs.onPrepared(new HandOffPrepared("T", List.of(3), 2));
        assertThat(result).isNotDone();
        handOffs.onPrepared(new HandOffPrepared("T", List.of(3), 1));

        assertThat(result).isCompleted();
        assertThat(result.join()).containsExactlyElementsOf(shards(1, 2, 3));
    }

    @Test
    @Tag("real-time")
    void the_request_is_repeated_for_the_shards_that_are_still_pending() {
        handOffs.onPrepared(new HandOffPrepared("T", List.of(1), 1));

        await().until(() -> asked.get("a:1"), new PrepareHandOff("T", List.of(2), 1)::equals);
    }

    @Test
    void lost_messages_repeat_the_request_at_once() {
        asked.clear();

        handOffs.onMessagesLost(new NodeId("b", 1, 1));

        assertThat(asked).containsEntry("b:1", new PrepareHandOff("T", List.of(3), 1));
    }

    @Test
    void a_withdrawn_shard_is_excluded_from_the_result() {
        handOffs.onPrepared(new HandOffPrepared("T", List.of(1, 2), 1));
        handOffs.onWithdrawn(new HandOffWithdrawn("T", List.of(1), 1));
        handOffs.onWithdrawn(new HandOffWithdrawn("T", List.of(3), 1));

        assertThat(result).isCompleted();
        assertThat(result.join()).containsExactlyElementsOf(shards(2));
    }

    @Test
    void the_shards_of_a_removed_owner_are_excluded_and_not_waited_for() {
        handOffs.onPrepared(new HandOffPrepared("T", List.of(1, 3), 1));
        handOffs.onMemberRemoved(new NodeId("c", 1, 1));
        assertThat(result).isNotDone();

        handOffs.onMemberRemoved(new NodeId("a", 1, 1));

        assertThat(result).isCompleted();
        assertThat(result.join()).containsExactlyElementsOf(shards(3));
    }

    private static List<ShardId> shards(int... numbers) {
        return IntStream.of(numbers).mapToObj(ShardId::new).toList();
    }
}
