package dev.muster.entities.entity;

import dev.muster.entities.foundation.request.OutboxMessageKey;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Limits how often stored messages that have already failed may restart their receiver. Each sender backs off by
 * itself, but many senders together could keep the receiver restarting. First attempts are never delayed. Not thread
 * safe: the entity's activation owns it.
 */
final class FailedMessages {
    /** After a restart, the entity serves other work for this long before it runs a failed message again. */
    static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final int MAX_SENDERS = 100_000;

    /** The number of each sender's failed message, the oldest failure first. */
    private final Map<OutboxMessageKey.Origin, Long> failed = new LinkedHashMap<>();

    private long restartedNanos;

    void add(OutboxMessageKey key) {
        failed.remove(key.origin());
        failed.put(key.origin(), key.number());
        if (failed.size() > MAX_SENDERS) {
            failed.remove(failed.keySet().iterator().next());
        }
    }

    void onRestarted(long nowNanos) {
        restartedNanos = nowNanos;
    }

    /** Returns whether the message may be handled now. */
    boolean admit(OutboxMessageKey key, long nowNanos) {
        Long number = failed.get(key.origin());
        if (number != null && number == key.number() && nowNanos - restartedNanos < QUIET_NANOS) {
            return false;
        }
        failed.remove(key.origin());
        return true;
    }
}
