package dev.muster.persistence.cassandra;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Remembers how far the writes of each entity are final, so that a reader checks that once for many writes. A final
 * write stays final, so an entry expires only because its deletion watermark ages. Thread safe.
 */
final class FinalWritesCache {
    private static final int MAX_ENTITIES = 10_000;
    private static final Duration MAX_AGE = Duration.ofSeconds(10);

    private record Lookup(long startNanos, CompletableFuture<Tail> tail) {}

    private final LongSupplier nanoClock;
    private final Map<String, Lookup> lookups = new ConcurrentHashMap<>();

    FinalWritesCache(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** Returns the last partition of a log. It may be too old to include the write, even if that is final. */
    CompletableFuture<Tail> find(FencedLog log, long firstSequenceNr, long lastSequenceNr) {
        long nowNanos = nanoClock.getAsLong();
        Lookup known = lookups.get(log.persistenceId());
        if (known != null && nowNanos - known.startNanos() < MAX_AGE.toNanos() && mayInclude(known, lastSequenceNr)) {
            return known.tail();
        }
        if (lookups.size() >= MAX_ENTITIES) {
            lookups.clear();
        }
        Lookup started = new Lookup(nowNanos, log.findFinalWrites(firstSequenceNr));
        lookups.put(log.persistenceId(), started);
        return started.tail();
    }

    private static boolean mayInclude(Lookup lookup, long sequenceNr) {
        CompletableFuture<Tail> tail = lookup.tail();
        return !tail.isDone()
                || (!tail.isCompletedExceptionally() && tail.join().highestSequenceNr() >= sequenceNr);
    }
}
