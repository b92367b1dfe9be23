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
final class PageFile implements AutoCloseable {
    /** What our files are made with, for one whose own header is gone. */
    private static final int USUAL_PAGE_BYTES = 4096;

    private static final int HEADER_BYTES = 100;
    private static final int LOCK_BYTE = 1 << 30;

    private final FileChannel file;
    private final @Nullable FileChannel logFile;
    private final LogFrames log;
    private final int pageBytes;
    private final int pages;
    private final BitSet free = new BitSet();

    private PageFile(FileChannel file, @Nullable FileChannel logFile) throws IOException {
        this.file = file;
        this.logFile = logFile;
        this.log = LogFrames.of(logFile == null ? file : logFile); // the file itself is no log, and so has none
        int stated = LogFrames.bytes(file, 0, HEADER_BYTES).limit() < HEADER_BYTES ? 0 : statedPageBytes();
        this.pageBytes = log.pageBytes() > 0 ? log.pageBytes() : isPageSize(stated) ? stated : USUAL_PAGE_BYTES;
        this.pages = Math.max(log.pages(), (int) ((file.size() + pageBytes - 1) / pageBytes));
        findFree();
    }

    static PageFile open(Path path) throws IOException {
        Path log = JournalFiles.logOf(path);
        FileChannel file = FileChannel.open(path, StandardOpenOption.READ);
        try {
            return new PageFile(file, Files.exists(log) ? FileChannel.open(log, StandardOpenOption.READ) : null);
        } catch (IOException | RuntimeException failed) {
            file.close();
            throw failed;
        }
    }

    static boolean isPageSize(int bytes) {
        return bytes >= 512 && bytes <= 65_536 && Integer.bitCount(bytes) == 1;
    }

    /** How many there are; the first is 1. */
    int pages() {
        return pages;
    }

    int pageBytes() {
        return pageBytes;
    }

    /** Whether nothing is on it any more; SQLite keeps such pages to use them again. */
    boolean isFree(int page) {
        return free.get(page);
    }

    /** Whether it is the one that SQLite never writes to, as its locks are at that place of the file. */
    boolean isForLocks(int page) {
        return page == LOCK_BYTE / pageBytes + 1;
    }

    /** Gives pages also from behind damage in the log from now on, which SQLite passes over, and says which these are. */
    Set<Integer> takeStranded() {
        return log.takeStranded();
    }

    /** A whole page; null if it is not there or the disk does not give it. */
    @Nullable
    ByteBuffer page(int page) {
        if (page < 1 || page > pages) {
            return null;
        }
        try {
            ByteBuffer bytes =
                    log.has(page) ? log.page(page) : LogFrames.bytes(file, (page - 1L) * pageBytes, pageBytes);
            return bytes.limit() == pageBytes ? bytes : null;
        } catch (IOException unreadable) {
            return null;
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
        if (logFile != null) {
            logFile.close();
        }
    }

    private int statedPageBytes() throws IOException {
        int stated = LogFrames.bytes(file, 0, HEADER_BYTES).getShort(16) & 0xffff;
        return stated == 1 ? 65_536 : stated;
    }

    /** "Database File Format", section 1.5: trunk pages, each with the number of the next and those of free ones. */
    private void findFree() {
        ByteBuffer first = page(1);
        int trunk = first == null ? 0 : first.getInt(32);
        ByteBuffer list = page(trunk);
        while (list != null && !free.get(trunk)) {
            free.set(trunk);
            int listed = Math.min(Math.max(list.getInt(4), 0), pageBytes / 4 - 2);
            for (int i = 0; i < listed; i++) {
                int page = list.getInt(8 + 4 * i);
                if (page > 1 && page <= pages) {
                    free.set(page);
                }
            }
            trunk = list.getInt(0);
            list = page(trunk);
        }
    }
}
