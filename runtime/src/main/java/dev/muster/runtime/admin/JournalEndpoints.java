package dev.muster.runtime.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.typesafe.config.Config;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreHealth;
import dev.muster.persistence.provider.StoreDescription;
import dev.muster.persistence.sqlite.JournalFiles;
import dev.muster.persistence.sqlite.SqliteFile;
import dev.muster.persistence.sqlite.rescue.JournalBackup;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.join.JoinCheck;
import dev.muster.runtime.store.NodeStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Implements the admin routes that report the journal's size and back it up. The caller cannot choose where a backup is
 * written, because the token must not grant write access to the whole file system.
 */
final class JournalEndpoints {
    private static final Logger LOG = OneLineLogger.of(JournalEndpoints.class);

    /** The disk space that a backup must leave free, because a full disk stops the journal. */
    private static final long MIN_FREE_BYTES = 256 << 20;

    private static final DateTimeFormatter TIMESTAMP_FORMAT =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'").withZone(ZoneOffset.UTC);

    private final NodeServices node;
    private final AtomicBoolean isBackupRunning = new AtomicBoolean();

    /**
     * The response of {@code /muster/journal}.
     *
     * @param place the SQLite file, the PostgreSQL schema or the Cassandra keyspace
     * @param bytes the size of the file and its write-ahead log; null for a store on a server
     * @param faults the reasons why the store rejects writes, if it does
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record JournalSize(
            String store,
            String place,
            @Nullable Long bytes,
            @Nullable Long freeBytes,
            List<String> faults) {}

    record BackupResult(String member, String file, long bytes, String contents) {}

    JournalEndpoints(NodeServices node) {
        this.node = node;
    }

    JournalSize readSize() {
        Config config = node.system().settings().config();
        if (config.getString(JoinCheck.JOURNAL_KEY).isEmpty()) {
            throw new AdminRequestException(404, "this node has no journal, because no hosted entity stores anything");
        }
        List<String> faults = StoreHealth.of(node.system()).faults().stream()
                .map(StoreFault::sentence)
                .toList();
        NodeStore store = NodeStore.of(node.system());
        StoreDescription description = store.description();
        Path file = description.file();
        return new JournalSize(
                store.provider().name(),
                description.place(),
                file == null ? null : JournalFiles.totalBytes(file),
                file == null ? null : file.toFile().getUsableSpace(),
                faults);
    }

    /** Blocks until the backup has been written and verified. */
    BackupResult createBackup() {
        Long bytes = readSize().bytes();
        StoreDescription store = NodeStore.of(node.system()).description();
        Path file = store.file();
        if (file == null || bytes == null) {
            throw new AdminRequestException(
                    409, "the journal is in " + store.product() + ", which is backed up with " + store.backupTool());
        }
        if (!isBackupRunning.compareAndSet(false, true)) {
            throw new AdminRequestException(409, "this node is already making a backup");
        }
        try {
            return copyJournal(file, bytes);
        } catch (IOException | IllegalArgumentException failed) {
            throw new AdminRequestException(
                    409, "no backup was made: " + (failed instanceof IOException ? failed : failed.getMessage()));
        } finally {
            isBackupRunning.set(false);
        }
    }

    private BackupResult copyJournal(Path file, long bytes) throws IOException {
        Path directory = file.resolveSibling("backups");
        SqliteFile.createFolder(directory);
        long free = directory.toFile().getUsableSpace();
        if (free < bytes + MIN_FREE_BYTES) {
            throw new AdminRequestException(
                    409,
                    "no backup was made: it needs " + bytes + " bytes and " + (MIN_FREE_BYTES >> 20)
                            + " MiB to spare, but [" + directory + "] has only " + free + " bytes free");
        }
        Path copy = directory.resolve("journal-" + TIMESTAMP_FORMAT.format(Instant.now()) + ".db");
        String contents = JournalBackup.createFromRunningNode(file, copy);
        LOG.info("Backed up the journal to [{}] at an operator's request", copy);
        return new BackupResult(node.self().node().address(), copy.toString(), Files.size(copy), contents);
    }
}
