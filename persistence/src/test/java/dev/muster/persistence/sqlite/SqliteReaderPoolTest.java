package dev.muster.persistence.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.threads.NodeThreads;
import java.io.NotSerializableException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.util.Failure;

class SqliteReaderPoolTest {
    @TempDir
    Path folder;

    /** Scala code can throw checked exceptions without declaring them. */
    @Test
    void any_throwable_fails_the_read() {
        SqliteSettings settings = SqliteSettings.of(folder.resolve("journal.db"));
        SqliteFaultTracker faultTracker = new SqliteFaultTracker();
        try (PinnedFile file = new PinnedFile(settings);
                SqliteWriter writer = new SqliteWriter(settings, file, faultTracker, NodeThreads.standalone("test"));
                SqliteReaderPool readers =
                        new SqliteReaderPool(settings, file, faultTracker, NodeThreads.standalone("test"))) {
            writer.start();
            writer.submit(JournalConnection::storeIdentity).join();

            CompletableFuture<Object> unreadable =
                    readers.submit(db -> new Failure<>(new NotSerializableException("an old event")).get());

            assertThatThrownBy(() -> unreadable.get(1, TimeUnit.MINUTES))
                    .hasCauseInstanceOf(NotSerializableException.class);
            assertThat(readers.submit(JournalConnection::storeIdentity).join()).isNotEmpty();
        }
    }
}
