package dev.muster.testkit.limits;

import dev.muster.faults.machine.JvmDeathHook;
import dev.muster.faults.machine.SystemProgram;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * A file system of limited size on one folder, which can be filled up and freed; it lies in memory (tmpfs). Make it before
 * the processes that are to use the folder, and close it after them; what was written there is lost then. If this JVM
 * dies, it is taken away, too. Thread safe.
 *
 * <p>A full file system still has room in the last page (4 KiB) of each file, and for empty files.
 */
public final class FillableDisk implements AutoCloseable {
    /** The size unless another is given: 64 MiB. */
    public static final long DEFAULT_BYTES = 64L * 1024 * 1024;

    /** Before the pid of the JVM that mounted it and a number, in the list of mounts. */
    static final String MOUNT_NAME_PREFIX = "muster_";

    private static final long MIN_BYTES = 64 * 1024;
    private static final int BLOCK_BYTES = 64 * 1024;
    private static final int PAGE_BYTES = 4 * 1024;
    private static final AtomicInteger MOUNT_COUNTER = new AtomicInteger();

    private final Path directory;
    private final JvmDeathHook cleanup;
    private boolean isClosed;

    private FillableDisk(Path directory, JvmDeathHook cleanup) {
        this.directory = directory;
        this.cleanup = cleanup;
    }

    /** As {@link #mount(Path, long)}, of {@link #DEFAULT_BYTES}. */
    public static FillableDisk mount(Path directory) throws IOException {
        return mount(directory, DEFAULT_BYTES);
    }

    /**
     * Puts a file system of {@code bytes} on {@code directory}, which is made if it is missing.
     *
     * @param directory must be empty
     * @param bytes at least 64 KiB
     * @throws org.opentest4j.TestAbortedException if this user may not mount, or the system has no tmpfs; says why
     */
    public static FillableDisk mount(Path directory, long bytes) throws IOException {
        if (bytes < MIN_BYTES) {
            throw new IllegalArgumentException("bytes must be at least " + MIN_BYTES + ", was " + bytes);
        }
        Path realPath = Files.createDirectories(directory).toRealPath();
        requireEmpty(realPath);
        String name = MOUNT_NAME_PREFIX + ProcessHandle.current().pid() + "_" + MOUNT_COUNTER.incrementAndGet();
        JvmDeathHook cleanup = JvmDeathHook.register("umount -l \"$1\"", realPath.toString());
        Optional<String> failure =
                SystemProgram.runAndGetError("mount", "-t", "tmpfs", "-o", "size=" + bytes, name, realPath.toString());
        if (failure.isPresent()) {
            cleanup.close();
            Assumptions.abort("A full disk needs a dedicated file system, which this user may not mount here: "
                    + failure.orElseThrow());
        }
        return new FillableDisk(realPath, cleanup);
    }

    private static void requireEmpty(Path directory) throws IOException {
        try (Stream<Path> content = Files.list(directory)) {
            if (content.findAny().isPresent()) {
                throw new IllegalArgumentException(
                        "folder must be empty to get a file system of its own, was not: " + directory);
            }
        }
    }

    /** The folder it is on. */
    public Path directory() {
        return directory;
    }

    /** Writes until nothing more fits; returns then. Does no harm if it is full already. */
    public synchronized void fill() {
        try (FileChannel file = FileChannel.open(fillerFile(), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            writeUntilFull(file, BLOCK_BYTES);
            writeUntilFull(file, PAGE_BYTES);
            long freeBytes = Files.getFileStore(directory).getUsableSpace();
            if (freeBytes >= PAGE_BYTES) {
                throw new IOException(freeBytes + " bytes are still free");
            }
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to fill the disk at " + directory, failure);
        }
    }

    /** Ends with the error that the file system is full; the caller checks that it is. */
    private static void writeUntilFull(FileChannel file, int blockBytes) {
        try {
            while (true) {
                ByteBuffer block = ByteBuffer.allocate(blockBytes);
                while (block.hasRemaining()) {
                    file.write(block);
                }
            }
        } catch (IOException full) {
            return;
        }
    }

    /** Gives back all that {@link #fill} took. */
    public synchronized void free() {
        try {
            Files.deleteIfExists(fillerFile());
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to free the disk at " + directory, failure);
        }
    }

    private Path fillerFile() {
        return directory.resolve(".muster-filler");
    }

    /** Takes the file system away; a process that has files open there keeps them. */
    @Override
    public synchronized void close() {
        if (isClosed) {
            return;
        }
        isClosed = true;
        SystemProgram.runAndGetError("umount", "-l", directory.toString()).ifPresent(output -> {
            throw new IllegalStateException("Failed to unmount " + directory + ": " + output);
        });
        cleanup.close();
    }
}
