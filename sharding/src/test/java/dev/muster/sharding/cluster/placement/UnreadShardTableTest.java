package dev.muster.sharding.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class UnreadShardTableTest {
    private static final ShardId SHARD = new ShardId(7);
    private static final Map<String, String> RELEASES = Map.of("a", "old", "b", "old", "c", "new");
    private static final List<String> HOSTS = List.of("a", "b", "c");

    private final UnreadShardTable table = new UnreadShardTable();

    @Test
    void a_shard_avoids_every_host_of_a_release_that_cannot_read_it() {
        table.onReport("Card", SHARD, "old");

        assertThat(table.findReaders("Card", RELEASES, HOSTS)).isEqualTo(Map.of(SHARD, List.of("c")));
        assertThat(table.findReaders("Purse", RELEASES, HOSTS)).isEmpty();
    }

    @Test
    void a_shard_that_no_release_can_read_may_be_anywhere() {
        table.onReport("Card", SHARD, "old");
        table.onReport("Card", SHARD, "new");

        assertThat(table.findReaders("Card", RELEASES, HOSTS)).isEmpty();
    }

    @Test
    void a_report_outlasts_the_absence_of_the_newer_release_but_not_that_of_its_own() {
        table.onReport("Card", SHARD, "old");

        assertThat(table.findReaders("Card", Map.of("a", "old"), List.of("a"))).isEmpty();
        assertThat(table.findReaders("Card", RELEASES, HOSTS)).containsOnlyKeys(SHARD);
        assertThat(table.findReaders("Card", Map.of("c", "new"), List.of("c"))).isEmpty();
        assertThat(table.findReaders("Card", RELEASES, HOSTS)).isEmpty();
    }
}
