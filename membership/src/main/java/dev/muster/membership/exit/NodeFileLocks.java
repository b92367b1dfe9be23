package dev.muster.membership.exit;

import com.typesafe.config.Config;
import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Proves the exit of nodes on the same machine through file locks. Each node locks one byte, chosen by its uid, in a
 * shared file. The operating system releases the lock when the process exits.
 *
 * <p>A free lock proves an exit only if it was held before: this node has seen that, or the {@link LockRegister} shows
 * it. Otherwise, the other node may be on another machine or in another container, or may have taken no lock.
 * Thread safe; the methods may block on the file system.
 */
public final class NodeFileLocks {
    private static final Logger LOG = OneLineLogger.of(NodeFileLocks.class);
    private static final String DIRECTORY_KEY = "muster.downing.lock-directory";

    /**
     * Shared by the whole process and never closed, because closing any channel to a file releases all of the process's
     * locks on that file. Also the monitor for all use of the channels.
     */
    private static final Map<Path, LockFile> OPEN_FILES = new HashMap<>();

    private final Path directory;
    private final boolean isConfigured;
    private final Set<NodeId> seenLocked = ConcurrentHashMap.newKeySet();

    private record LockFile(FileChannel channel, LockRegister register, Map<NodeId, FileLock> ownLocks) {}

    /** What the lock shows about a node's process. */
    public enum ProcessState {
        RUNNING,
        EXITED,
        UNKNOWN
    }

    /** Uses {@code directory}, or the temporary directory if it is empty. */
    NodeFileLocks(String directory) {
        this.isConfigured = !directory.isBlank();
        this.directory = Path.of(isConfigured ? directory : System.getProperty("java.io.tmpdir"));
    }

    public static NodeFileLocks of(Config config) {
        return new NodeFileLocks(config.getString(DIRECTORY_KEY));
    }

    /** Takes the lock for a node that runs in this process. A failure only makes the node's replacement slower. */
    public void acquire(NodeId node) {
        synchronized (OPEN_FILES) {
            try {
                LockFile file = open();
                FileLock lock = tryLock(file, node, false);
                if (lock != null) {
                    file.ownLocks().put(node, lock);
                    file.register().add(node);
                }
            } catch (IOException failure) {
                String message = "Failed to take a file lock in [{}], so this node's exit cannot be proved and its "
                        + "replacement will take longer. Set {} to a writable directory. Cause: {}";
                if (isConfigured) {
                    LOG.warn(message, directory, DIRECTORY_KEY, failure.toString());
                } else {
                    LOG.debug(message, directory, DIRECTORY_KEY, failure.toString());
                }
            }
        }
    }

    /**
     * Releases the lock of a node in this process. Call this only after the node has stopped completely, because other
     * nodes treat it as proof of exit.
     */
    public void release(NodeId node) {
        synchronized (OPEN_FILES) {
            try {
                FileLock lock = open().ownLocks().remove(node);
                if (lock != null) {
                    lock.release();
                }
            } catch (IOException failure) {
                LOG.debug("Failed to release the file lock in [{}]", directory, failure);
            }
        }
    }

    /** Checks the lock of {@code node}, and remembers if it is held. */
    public ProcessState check(NodeId node) {
        synchronized (OPEN_FILES) {
            try {
                LockFile file = open();
                // In this order, because the node locks first and registers afterward.
                boolean wasHeld = seenLocked.contains(node) || file.register().contains(node);
                if (isHeld(file, node)) {
                    seenLocked.add(node);
                    return ProcessState.RUNNING;
                }
                return wasHeld ? ProcessState.EXITED : ProcessState.UNKNOWN;
            } catch (IOException | OverlappingFileLockException failure) {
                return ProcessState.UNKNOWN;
            }
        }
    }

    /** Returns whether the lock file, which is never written to, was created before {@code time}. */
    public boolean existedBefore(Instant time) {
        try {
            return Files.getLastModifiedTime(lockFilePath()).toInstant().isBefore(time);
        } catch (IOException missing) {
            return false;
        }
    }

    private Path lockFilePath() {
        return directory.resolve("muster-" + System.getProperty("user.name") + ".lock");
    }

    /** Drops what this node remembers about a removed member. */
    public void forget(NodeId node) {
        seenLocked.remove(node);
    }

    /** Uses a shared lock, so that checks do not conflict with each other. */
    private static boolean isHeld(LockFile file, NodeId node) throws IOException {
        if (file.ownLocks().containsKey(node)) {
            return true;
        }
        try (FileLock lock = tryLock(file, node, true)) {
            return lock == null;
        }
    }

    /** Returns null if another process holds a conflicting lock. */
    private static @Nullable FileLock tryLock(LockFile file, NodeId node, boolean isShared) throws IOException {
        return file.channel().tryLock(node.uid() >>> 2, 1, isShared);
    }

    private LockFile open() throws IOException {
        LockFile file = OPEN_FILES.get(directory);
        if (file == null) {
            if (!Files.isDirectory(directory)) {
                Files.createDirectories(directory);
            }
            Path path = lockFilePath();
            FileChannel channel = FileChannel.open(
                    path,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    LinkOption.NOFOLLOW_LINKS);
            file = new LockFile(channel, new LockRegister(path), new HashMap<>());
            OPEN_FILES.put(directory, file);
            keepReachable(channel);
        }
        return file;
    }

    /**
     * Has the JDK's timer hold on to the channel. After a redeployment, this class can be unloaded, and closing its
     * channel would release the locks that the new deployment holds in the same process.
     */
    private static void keepReachable(FileChannel channel) {
        CompletableFuture<FileChannel> unused = NodeThreads.callDetached(
                () -> new CompletableFuture<FileChannel>().completeOnTimeout(channel, 100 * 365, TimeUnit.DAYS));
    }
}
