package dev.muster.runtime.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.typesafe.config.Config;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.StoreFault;
import dev.muster.persistence.StoreHealth;
import dev.muster.persistence.sqlite.JournalFiles;
import dev.muster.persistence.sqlite.SqliteFile;
import dev.muster.persistence.sqlite.rescue.Backup;
import dev.muster.runtime.Node;
import dev.muster.runtime.NodeSettings;
import dev.muster.runtime.join.JoinCheck;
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

/** The size of the journal, and copies of it. Where they go is not the caller's to say: a token is no licence to write anywhere on the machine. */
final class JournalPages {
    private static final Logger log = OneLineLogger.of(JournalPages.class);

    /** What a copy must leave free, as a full disk stops the journal. */
    private static final long SPARE_BYTES = 256 << 20;

    private static final DateTimeFormatter STAMP =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'").withZone(ZoneOffset.UTC);

    private final Node node;
    private final AtomicBoolean isCopying = new AtomicBoolean();

    /**
     * @param place the file, or the keyspace
     * @param bytes of the file and its log; Cassandra does not tell it
     * @param faults why the store takes no writes
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Size(
            String store,
            String place,
            @Nullable Long bytes,
            @Nullable Long freeBytes,
            List<String> faults) {}

    record Copy(String member, String file, long bytes, String contents) {}

    JournalPages(Node node) {
        this.node = node;
    }

    Size size() {
        Config config = node.system().settings().config();
        if (config.getString(JoinCheck.JOURNAL_KEY).isEmpty()) {
            throw new Refusal(404, "this node has no journal, as no entity stores anything");
        }
        List<String> faults = StoreHealth.of(node.system()).faults().stream()
                .map(StoreFault::sentence)
                .toList();
        if (node.settings().storage().store() != NodeSettings.Storage.Store.SQLITE) {
            return new Size("cassandra", config.getString("muster.persistence.cassandra.keyspace"), null, null, faults);
        }
        Path file = journal();
        return new Size(
                "sqlite",
                file.toString(),
                JournalFiles.bytes(file),
                file.toFile().getUsableSpace(),
                faults);
    }

    /** Blocks until the copy is made and checked. */
    Copy backup() {
        Long bytes = size().bytes();
        if (bytes == null) {
            throw new Refusal(409, "the journal is in Cassandra, which is backed up with nodetool snapshot");
        }
        if (!isCopying.compareAndSet(false, true)) {
            throw new Refusal(409, "this node makes a backup already");
        }
        try {
            return copy(journal().resolveSibling("backups"), bytes);
        } catch (IOException | IllegalArgumentException failed) {
            throw new Refusal(
                    409, "no backup was made: " + (failed instanceof IOException ? failed : failed.getMessage()));
        } finally {
            isCopying.set(false);
        }
    }

    private Copy copy(Path folder, long bytes) throws IOException {
        SqliteFile.createFolder(folder);
        long free = folder.toFile().getUsableSpace();
        if (free < bytes + SPARE_BYTES) {
            throw new Refusal(
                    409,
                    "no backup was made: it needs " + bytes + " bytes and " + (SPARE_BYTES >> 20)
                            + " MiB to spare, and [" + folder + "] has " + free);
        }
        Path copy = folder.resolve("journal-" + STAMP.format(Instant.now()) + ".db");
        String contents = Backup.ofServed(journal(), copy);
        log.info("an operator has had the journal copied to [{}]", copy);
        return new Copy(node.self().node().address(), copy.toString(), Files.size(copy), contents);
    }

    private Path journal() {
        return node.settings().storage().data().resolve(JournalFiles.NAME).toAbsolutePath();
    }
}
