package dev.muster.persistence.sqlite.rescue;

import dev.muster.persistence.sqlite.JournalFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the pages of a SQLite file and its write-ahead log as of the last commit. It bypasses SQLite, which aborts when
 * it reaches a damaged page. Read-only.
 */
final class RawPageFile implements AutoCloseable {
    /** The page size of Muster's journals, assumed if the file's header is lost. */
    private static final int DEFAULT_PAGE_BYTES = 4096;

    private static final int HEADER_BYTES = 100;
    private static final int LOCK_BYTE = 1 << 30;

    private final FileChannel file;
    private final @Nullable FileChannel walFile;
    private final WalFrames wal;
    private final int pageBytes;
    private final int pageCount;
    private final BitSet freePages = new BitSet();

    private RawPageFile(FileChannel file, @Nullable FileChannel walFile) throws IOException {
        this.file = file;
        this.walFile = walFile;
        // If there is no write-ahead log, parse the database file in its place: it has no valid log header, so the
        // result is an empty log.
        this.wal = WalFrames.parse(walFile == null ? file : walFile);
        int declared = WalFrames.readBytes(file, 0, HEADER_BYTES).limit() < HEADER_BYTES ? 0 : readDeclaredPageSize();
        this.pageBytes =
                wal.pageBytes() > 0 ? wal.pageBytes() : isValidPageSize(declared) ? declared : DEFAULT_PAGE_BYTES;
        this.pageCount = Math.max(wal.pageCount(), (int) ((file.size() + pageBytes - 1) / pageBytes));
        readFreelist();
    }

    static RawPageFile open(Path path) throws IOException {
        Path wal = JournalFiles.walPathOf(path);
        FileChannel file = FileChannel.open(path, StandardOpenOption.READ);
        try {
            return new RawPageFile(file, Files.exists(wal) ? FileChannel.open(wal, StandardOpenOption.READ) : null);
        } catch (IOException | RuntimeException failed) {
            file.close();
            throw failed;
        }
    }

    static boolean isValidPageSize(int bytes) {
        return bytes >= 512 && bytes <= 65_536 && Integer.bitCount(bytes) == 1;
    }

    /** Returns the number of pages. Page numbers start at 1. */
    int pageCount() {
        return pageCount;
    }

    int pageBytes() {
        return pageBytes;
    }

    /** Returns whether the page is on SQLite's freelist. */
    boolean isOnFreelist(int pageNumber) {
        return freePages.get(pageNumber);
    }

    /** Returns whether this is the lock-byte page, which SQLite never writes to. */
    boolean isLockBytePage(int pageNumber) {
        return pageNumber == LOCK_BYTE / pageBytes + 1;
    }

    /**
     * Makes {@link #readPage} also use the committed write-ahead log frames that follow a damaged frame, and returns
     * their page numbers. SQLite itself ignores those frames.
     */
    Set<Integer> includeWalFramesAfterDamage() {
        return wal.includeFramesAfterDamage();
    }

    /** Returns a complete page, or null if it is missing or unreadable. */
    @Nullable
    ByteBuffer readPage(int pageNumber) {
        if (pageNumber < 1 || pageNumber > pageCount) {
            return null;
        }
        try {
            ByteBuffer bytes = wal.containsPage(pageNumber)
                    ? wal.readPage(pageNumber)
                    : WalFrames.readBytes(file, (pageNumber - 1L) * pageBytes, pageBytes);
            return bytes.limit() == pageBytes ? bytes : null;
        } catch (IOException unreadable) {
            return null;
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
        if (walFile != null) {
            walFile.close();
        }
    }

    private int readDeclaredPageSize() throws IOException {
        int declared = WalFrames.readBytes(file, 0, HEADER_BYTES).getShort(16) & 0xffff;
        return declared == 1 ? 65_536 : declared;
    }

    /**
     * Reads the freelist, a chain of trunk pages that each list free pages; see "Database File Format", section 1.5.
     */
    private void readFreelist() {
        ByteBuffer first = readPage(1);
        int trunk = first == null ? 0 : first.getInt(32);
        ByteBuffer trunkPage = readPage(trunk);
        while (trunkPage != null && !freePages.get(trunk)) {
            freePages.set(trunk);
            int listed = Math.min(Math.max(trunkPage.getInt(4), 0), pageBytes / 4 - 2);
            for (int i = 0; i < listed; i++) {
                int pageNumber = trunkPage.getInt(8 + 4 * i);
                if (pageNumber > 1 && pageNumber <= pageCount) {
                    freePages.set(pageNumber);
                }
            }
            trunk = trunkPage.getInt(0);
            trunkPage = readPage(trunk);
        }
    }
}
