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
 * The pages of a SQLite file and its log as the last commit left them, read without SQLite, which gives up where a page leads to a damaged
 * one. Changes nothing.
 */
final class RawPageFile implements AutoCloseable {
    /** What our files are made with, for one whose own header is gone. */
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
        this.wal = WalFrames.parse(walFile == null ? file : walFile); // the file itself is no log, and so has none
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

    /** How many there are; the first is 1. */
    int pageCount() {
        return pageCount;
    }

    int pageBytes() {
        return pageBytes;
    }

    /** Whether nothing is on it any more; SQLite keeps such pages to use them again. */
    boolean isOnFreelist(int pageNumber) {
        return freePages.get(pageNumber);
    }

    /** Whether it is the one that SQLite never writes to, as its locks are at that place of the file. */
    boolean isLockBytePage(int pageNumber) {
        return pageNumber == LOCK_BYTE / pageBytes + 1;
    }

    /** Gives pages also from behind damage in the log from now on, which SQLite passes over, and says which these are. */
    Set<Integer> includeWalFramesAfterDamage() {
        return wal.includeFramesAfterDamage();
    }

    /** A whole page; null if it is not there or the disk does not give it. */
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

    /** "Database File Format", section 1.5: trunk pages, each with the number of the next and those of free ones. */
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
