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
 * How the operating system testifies that a node on this machine has ended, whatever stands before its port: each run of a node locks a byte of its own
 * in one file of the machine's temporary folder, and the system frees it when the process is gone. A lock that this node has never seen held says
 * nothing: that node may run elsewhere, in a container of its own, or be of a release without such locks. Thread safe.
 */
final class NodeFileLocks {
    private static final Logger LOG = OneLineLogger.of(NodeFileLocks.class);

    private static final Path LOCK_FILE =
            Path.of(System.getProperty("java.io.tmpdir"), "muster-" + System.getProperty("user.name") + ".lock");
    /** One for the process, and never closed: to close any channel to a file frees all locks that the process has there. */
    private static @Nullable FileChannel channel;
    /** Those of this process. */
    private static final Map<NodeId, FileLock> OWN_LOCKS = new HashMap<>();

    private final Set<NodeId> seenLocked = ConcurrentHashMap.newKeySet();

    private enum LockState {
        HELD,
        FREE,
        UNKNOWN
    }

    /** A node of this process runs. Where no such file can be had, its end is found out in other ways. */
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

    /** Nothing of the node acts any more. */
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

    /** Looks whether a member runs on this machine. */
    void noteIfRunningLocally(NodeId node) {
        if (readLockState(node) == LockState.HELD) {
            seenLocked.add(node);
        }
    }

    /** Whether a member ran on this machine and does so no more. */
    boolean hasExited(NodeId node) {
        return seenLocked.contains(node) && readLockState(node) == LockState.FREE;
    }

    /** Forgets whoever is a member no more. */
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

    /** Null if another process holds it. Those who only look share it. */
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
