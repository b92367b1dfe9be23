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
 * A small in-memory file system (tmpfs), mounted on one directory, that can be filled up and freed again. Create it
 * before the processes that use the directory and close it after them; its contents are lost on close. It is also
 * unmounted if this JVM dies. Thread safe.
 *
 * <p>A full file system still has room for empty files, and in the last page (4 KiB) of each existing file.
 */
public final class FillableDisk implements AutoCloseable {
    /** The default size, 64 MiB. */
    public static final long DEFAULT_BYTES = 64L * 1024 * 1024;

    /**
     * In the mount table, this prefix is followed by the pid of the JVM that mounted the disk and a sequence number.
     */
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

    /** Mounts a file system of {@link #DEFAULT_BYTES}. */
    public static FillableDisk mount(Path directory) throws IOException {
        return mount(directory, DEFAULT_BYTES);
    }

    /**
     * Mounts a file system on {@code directory}, which is created if necessary.
     *
     * @param directory the mount point, which must be empty
     * @param bytes the size, at least 64 KiB
     * @throws org.opentest4j.TestAbortedException if this user may not mount file systems or the system has no tmpfs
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
            Assumptions.abort("A full disk needs a dedicated file system, which only root may mount: "
                    + failure.orElseThrow().replace(realPath + ": ", ""));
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

    public Path directory() {
        return directory;
    }

    /** Writes to a filler file until the disk is full. It is safe to call this on a full disk. */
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

    /** Writes until the first I/O error. The caller verifies that the disk really is full. */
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

    /** Frees the space that {@link #fill} used. */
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

    /** Unmounts the file system lazily, so processes keep any files that they have open. */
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
