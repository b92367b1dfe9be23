package dev.muster.sharding.foundation.memory;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the large writes that a node has in progress. A small request can cause a large write, so admitting requests is
 * not enough. While the limit is exceeded, entities that are not writing yet get no thread. Thread safe.
 */
public final class WriteThrottle {
    /** Smaller writes are not counted, so that they do not contend for the counter. */
    private static final int MIN_COUNTED_BYTES = 1 << 10;

    /** These run in any case, so that some requests are served while the store holds up the writes. */
    private static final int PASSES_PER_TICK = 2;

    private final AtomicLong bytes = new AtomicLong();
    private final AtomicInteger passes = new AtomicInteger();
    private final Queue<Runnable> paused = new ConcurrentLinkedQueue<>();
    private volatile long limitBytes;

    WriteThrottle(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    void setLimit(long newBytes) {
        limitBytes = newBytes;
    }

    /** Records that the encoded size of an entity's write has changed. It is 0 without a write. */
    public void onWriteChanged(int before, int after) {
        int change = counted(after) - counted(before);
        if (change != 0 && bytes.addAndGet(change) <= limitBytes / 2) {
            resumeAll();
        }
    }

    private static int counted(int writeBytes) {
        return writeBytes < MIN_COUNTED_BYTES ? 0 : writeBytes;
    }

    /** Returns whether an entity has to {@link #pause} before it runs. */
    public boolean isExceeded() {
        return bytes.get() > limitBytes && passes.getAndUpdate(left -> Math.max(0, left - 1)) == 0;
    }

    /** Runs an action once there may be room. It must return at once. */
    public void pause(Runnable resume) {
        paused.add(resume);
        if (bytes.get() <= limitBytes / 2) { // The last write may have ended meanwhile.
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
