package dev.muster.entities.foundation.memory;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * Bounds the large writes that one entity type has in progress. A small request can cause a large write, so admitting
 * requests is not enough. While the node's limit is exceeded, the entities that are not writing yet get no thread.
 *
 * <p>Each type keeps a small share of the limit, so that a bulk update pauses only the types that take part in it. A
 * paused type therefore always has writes of its own, whose end resumes it. Thread safe.
 */
public final class WriteThrottle {
    /** Smaller writes are not counted, so that they do not contend for the counter. */
    private static final int MIN_COUNTED_BYTES = 1 << 10;

    /** These run in any case, so that some requests are served while the store holds up the writes. */
    private static final int PASSES_PER_TICK = 2;

    /** The shares of all types together are this fraction of the node's limit. */
    private static final int SHARES_DIVISOR = 8;

    private final AtomicLong nodeBytes;
    private final LongSupplier nodeLimitBytes;
    private final IntSupplier typeCount;
    private final AtomicLong ownBytes = new AtomicLong();
    private final AtomicInteger passes = new AtomicInteger();
    private final Queue<Runnable> paused = new ConcurrentLinkedQueue<>();

    WriteThrottle(AtomicLong nodeBytes, LongSupplier nodeLimitBytes, IntSupplier typeCount) {
        this.nodeBytes = nodeBytes;
        this.nodeLimitBytes = nodeLimitBytes;
        this.typeCount = typeCount;
    }

    /** Records that the encoded size of an entity's write has changed. It is 0 without a write. */
    public void onWriteChanged(int before, int after) {
        int change = counted(after) - counted(before);
        if (change != 0) {
            nodeBytes.addAndGet(change);
            ownBytes.addAndGet(change);
            resumeIfHalfEmpty();
        }
    }

    private static int counted(int writeBytes) {
        return writeBytes < MIN_COUNTED_BYTES ? 0 : writeBytes;
    }

    /** Returns whether an entity has to {@link #pause} before it runs. */
    public boolean isExceeded() {
        return exceeds(nodeLimitBytes.getAsLong()) && passes.getAndUpdate(left -> Math.max(0, left - 1)) == 0;
    }

    private boolean exceeds(long limitBytes) {
        return nodeBytes.get() > limitBytes && ownBytes.get() > limitBytes / SHARES_DIVISOR / typeCount.getAsInt();
    }

    /** Runs an action once there may be room. It must return at once. */
    public void pause(Runnable resume) {
        paused.add(resume);
        resumeIfHalfEmpty(); // The last write may have ended meanwhile.
    }

    private void resumeIfHalfEmpty() {
        if (!exceeds(nodeLimitBytes.getAsLong() / 2)) {
            resumeAll();
        }
    }

    void tick() {
        passes.set(PASSES_PER_TICK);
        resumeAll();
    }

    private void resumeAll() {
        for (int left = paused.isEmpty() ? 0 : paused.size(); left > 0; left--) {
            Runnable resume = paused.poll();
            if (resume == null) {
                return;
            }
            resume.run();
        }
    }
}
