package dev.muster.entities.foundation.request;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.membership.marker.GuardedBy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;

/**
 * Limits how many large replies a node decodes at once. Decoding takes several times the size of a reply, so a few of
 * them on all entity threads could fill a small heap. The others wait in their encoded form. Thread safe.
 */
final class LargeReplies {
    static final int MIN_BYTES = 1 << 20;

    /** A reply that is being decoded takes about five times its size, so together they take a third of the budget. */
    private static final int BUDGET_DIVISOR = 16;

    private final MemoryBudget budget;
    private final Executor executor;

    @GuardedBy("this")
    private final Queue<Waiting> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private long decodingBytes;

    private record Waiting(int bytes, Runnable decode) {}

    LargeReplies(MemoryBudget budget, Executor executor) {
        this.budget = budget;
        this.executor = executor;
    }

    /** Runs {@code decode} now or when it is its turn. It must call {@link #onDecoded} exactly once. */
    void decodeInTurn(int bytes, Runnable decode) {
        budget.charge(MemoryUse.UNSENT_REPLIES, bytes);
        synchronized (this) {
            if (!waiting.isEmpty() || !tryStart(bytes)) {
                waiting.add(new Waiting(bytes, decode));
                return;
            }
        }
        decode.run();
    }

    void onDecoded(int bytes) {
        budget.release(MemoryUse.UNSENT_REPLIES, bytes);
        List<Runnable> next = new ArrayList<>();
        synchronized (this) {
            decodingBytes -= bytes;
            while (!waiting.isEmpty() && tryStart(waiting.element().bytes())) {
                next.add(waiting.remove().decode());
            }
        }
        next.forEach(executor::execute);
    }

    @GuardedBy("this")
    private boolean tryStart(int bytes) {
        boolean fits = decodingBytes == 0 || decodingBytes + bytes <= budget.limitBytes() / BUDGET_DIVISOR;
        if (fits) {
            decodingBytes += bytes;
        }
        return fits;
    }
}
