package dev.muster.persistence.cassandra.index;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class IndexWriterTest {
    @Test
    void a_reindexed_entry_has_a_current_write_time_and_still_knows_its_original_second() {
        long now = 1_800_000_000;
        IndexEntry entry = IndexEntry.ofReindexedWrite(now, "Cart|a", 1, 1, 1_500_000_000_500L)
                .withSecond(now + 3);

        assertThat(entry.cellTimestamp() / 1_000_000).isBetween(now, now + 86_399);
        assertThat(entry.originalSecond()).hasValue(1_500_000_000);
        assertThat(entry.isAnnouncement()).isFalse();
        assertThat(IndexEntry.ofAnnouncedWrite(now, "Cart|a", 1, 1, 7).originalSecond())
                .isEmpty();
        assertThat(new IndexEntry(now, "Cart|a", 1, 1, now * 1_000_000).originalSecond())
                .isEmpty();
        assertThat(new IndexEntry(now, "Cart|a", 1, 1, 1_500_000_000_500L).originalSecond())
                .hasValue(1_500_000_000);
    }
}
