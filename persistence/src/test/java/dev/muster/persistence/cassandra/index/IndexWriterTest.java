package dev.muster.persistence.cassandra.index;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.FencedException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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
        assertThat(IndexEntry.ofUnfencedWrite(now, "Cart|a", 1, 1).originalSecond())
                .isEmpty();
        assertThat(new IndexEntry(now, "Cart|a", 1, 1, 1_500_000_000_500L).originalSecond())
                .hasValue(1_500_000_000);
    }

    /** An index whose {@code add} always fails. */
    private static final class BrokenIndex implements EventIndex {
        @Override
        public CompletableFuture<Boolean> addOrFail(IndexEntry entry) {
            return failedFuture(new IllegalStateException("timed out"));
        }

        @Override
        public CompletableFuture<Long> readLastClosedSecond(String type) {
            return completedFuture(0L);
        }

        @Override
        public CompletableFuture<Boolean> closeSecondsUpToOrFail(String type, long second) {
            return completedFuture(true);
        }

        @Override
        public CompletableFuture<SecondsPage> findNonEmptySeconds(String type, long from, long to) {
            return completedFuture(new SecondsPage(List.of(), to + 1));
        }
    }

    @Test
    void a_fenced_out_writer_gets_the_write_failure_even_if_indexing_also_fails() {
        IndexWriter indexWriter = new IndexWriter(new BrokenIndex(), AsyncClock.system(NodeThreads.standalone("test")));
        FencedException refused = new FencedException("Type|a", 1, 2);

        CompletableFuture<IndexEntry> written =
                indexWriter.addDuringWrite(new WriteClock("Type|a"), 1, 1, failedFuture(refused));

        assertThat(written).isCompletedExceptionally();
        assertThat(written.handle((done, failure) -> failure).join()).hasCause(refused);
    }
}
