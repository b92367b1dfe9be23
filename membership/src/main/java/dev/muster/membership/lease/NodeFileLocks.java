package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Detects the exit of nodes on the same machine through file locks, which works even when a proxy hides their ports.
 * Each node locks one byte, chosen by its uid, in a shared file in the temporary directory. The operating system
 * releases the lock when the process exits.
 *
 * <p>A free lock proves an exit only if this node has seen it held before. Otherwise, the other node may be on another
 * machine, in another container, or of a release that takes no lock. Thread safe.
 */
final class NodeFileLocks {
    private static final Logger LOG = OneLineLogger.of(NodeFileLocks.class);

    private static final Path LOCK_FILE =
            Path.of(System.getProperty("java.io.tmpdir"), "muster-" + System.getProperty("user.name") + ".lock");
    /**
     * Shared by the whole process and never closed, because closing any channel to a file releases all of the process's
     * locks on that file.
     */
    private static @Nullable FileChannel channel;
    /** The locks of the nodes that run in this process. */
    private static final Map<NodeId, FileLock> OWN_LOCKS = new HashMap<>();

    private final Set<NodeId> seenLocked = ConcurrentHashMap.newKeySet();

    private enum LockState {
        HELD,
        FREE,
        UNKNOWN
    }

    /**
     * Takes the lock for a node that runs in this process. A failure is not fatal, since the node's exit is also
     * detected in other ways.
     */
    static synchronized void acquire(NodeId node) {
        try {
            FileLock lock = tryLock(node, false);
            if (lock != null) {
                OWN_LOCKS.put(node, lock);
            }
        } catch (IOException failure) {
            LOG.debug(
                    "Failed to lock [{}]; other nodes on this machine cannot use it to detect this node's exit",
                    LOCK_FILE,
                    failure);
        }
    }

    /**
     * Releases the lock of a node in this process. Call this only after the node has stopped completely, because other
     * nodes treat it as proof of exit.
     */
    static synchronized void release(NodeId node) {
        FileLock lock = OWN_LOCKS.remove(node);
        if (lock != null) {
            try {
                lock.release();
            } catch (IOException failure) {
                LOG.debug("Failed to release the lock on [{}]", LOCK_FILE, failure);
            }
        }
    }

    /** Remembers {@code node} as running on this machine if its lock is currently held. */
    void noteIfRunningLocally(NodeId node) {
        if (readLockState(node) == LockState.HELD) {
            seenLocked.add(node);
        }
    }

    /** Returns whether {@code node} was seen running on this machine and has since released its lock. */
    boolean hasExited(NodeId node) {
        return seenLocked.contains(node) && readLockState(node) == LockState.FREE;
    }

    void retainMembers(Collection<NodeId> members) {
        seenLocked.retainAll(members);
    }

    private static synchronized LockState readLockState(NodeId node) {
        if (OWN_LOCKS.containsKey(node)) {
            return LockState.HELD;
        }
        try (FileLock lock = tryLock(node, true)) {
            return lock == null ? LockState.HELD : LockState.FREE;
        } catch (IOException | OverlappingFileLockException failure) {
            return LockState.UNKNOWN;
        }
    }

    /**
     * Returns null if another process holds a conflicting lock. Checks use a shared lock so that they do not conflict
     * with each other.
     */
    private static @Nullable FileLock tryLock(NodeId node, boolean isShared) throws IOException {
        FileChannel openChannel = channel;
        if (openChannel == null) {
            openChannel = FileChannel.open(
                    LOCK_FILE,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    LinkOption.NOFOLLOW_LINKS);
            channel = openChannel;
        }
        return openChannel.tryLock(node.uid() >>> 2, 1, isShared);
    }
}
