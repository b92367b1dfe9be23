package dev.muster.entities.foundation.memory;

import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * Bounds the large writes that one entity type has in progress. A small request can cause a large write, so admitting
 * requests is not enough. While the node's limit is exceeded, an entity that is not writing yet pauses before an input
 * that may start such a write. What a handler does is not known until it has run, so these are the kinds of input that
 * have caused one before. Reads therefore go on.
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
    private final Set<Object> writingKinds = ConcurrentHashMap.newKeySet();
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

    /** Records that a kind of input has brought an entity's write to the given size. */
    public void onWriteCaused(Object kind, long writeBytes) {
        if (writeBytes >= MIN_COUNTED_BYTES && !writingKinds.contains(kind)) {
            writingKinds.add(kind);
        }
    }

    /** Returns whether a kind of input has ever caused a large write. */
    public boolean mayWrite(Object kind) {
        return writingKinds.contains(kind);
    }

    /** Returns whether an input that may write needs a {@linkplain #tryPass pass}, or has to {@link #pause}. */
    public boolean isExceeded() {
        return exceeds(nodeLimitBytes.getAsLong());
    }

    /** Takes one of the few permissions to run although the limit is exceeded. */
    public boolean tryPass() {
        return passes.getAndUpdate(left -> Math.max(0, left - 1)) > 0;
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
