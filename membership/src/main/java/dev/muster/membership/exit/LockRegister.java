package dev.muster.membership.exit;

import dev.muster.membership.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Records which nodes have held a lock on one lock file, so that a process that starts later can prove their exit.
 *
 * <p>The register is a second file with a fixed number of slots, selected by uid. An entry is a digest of the node, the
 * kernel's boot id, and the device and inode of the lock file. It therefore proves nothing in a copy of the directory,
 * on another machine, or after the lock file was replaced, where the lock is free although the node may be running. A
 * lost, overwritten or damaged entry only loses a proof. Systems other than Linux have no boot id and keep no register.
 */
final class LockRegister {
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");
    private static final int SLOTS = 16_384;
    private static final int ENTRY_BYTES = 2 * Long.BYTES;

    private final Path file;
    private final @Nullable String lockFileIdentity;

    /** Creates the register of a lock file that this process has just opened. */
    LockRegister(Path lockFile) {
        this.file = lockFile.resolveSibling(lockFile.getFileName() + ".holders");
        this.lockFileIdentity = identify(lockFile);
    }

    private static @Nullable String identify(Path lockFile) {
        try {
            Object key =
                    Files.readAttributes(lockFile, BasicFileAttributes.class).fileKey();
            String bootId = String.join("", Files.readAllLines(BOOT_ID));
            return key == null || bootId.isBlank() ? null : bootId + key;
        } catch (IOException unavailable) {
            return null;
        }
    }

    void add(NodeId node) throws IOException {
        if (lockFileIdentity != null) {
            try (FileChannel channel = FileChannel.open(
                    file, StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
                channel.write(entryOf(node), positionOf(node));
            }
        }
    }

    boolean contains(NodeId node) {
        if (lockFileIdentity == null) {
            return false;
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS)) {
            ByteBuffer entry = ByteBuffer.allocate(ENTRY_BYTES);
            channel.read(entry, positionOf(node));
            return entry.flip().equals(entryOf(node));
        } catch (IOException unreadable) {
            return false;
        }
    }

    private ByteBuffer entryOf(NodeId node) {
        UUID digest = UUID.nameUUIDFromBytes((lockFileIdentity + node).getBytes(StandardCharsets.UTF_8));
        return ByteBuffer.allocate(ENTRY_BYTES)
                .putLong(digest.getMostSignificantBits())
                .putLong(digest.getLeastSignificantBits())
                .flip();
    }

    private static long positionOf(NodeId node) {
        return (long) Math.floorMod(node.uid(), SLOTS) * ENTRY_BYTES;
    }
}
