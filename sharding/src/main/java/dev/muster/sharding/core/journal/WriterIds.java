package dev.muster.sharding.core.journal;

import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.PersistentRepr;

/**
 * Creates the writer IDs that Pekko stores with each event. Its replay filter takes an ID that reappears after another
 * one for a second writer, so every recovery needs a new one. A counter is cheaper than a random UUID.
 */
public final class WriterIds {
    private static final String PREFIX = Long.toHexString(UUID.randomUUID().getLeastSignificantBits()) + "-";
    private static final AtomicLong COUNTER = new AtomicLong();

    private WriterIds() {}

    public static long next() {
        return COUNTER.incrementAndGet();
    }

    /** Wraps a payload as the journal entry of a writer whose number came from {@link #next}. */
    public static PersistentRepr toEntry(long writer, String persistenceId, long sequenceNr, Object payload) {
        return PersistentRepr.apply(
                payload, sequenceNr, persistenceId, "", false, ActorRef.noSender(), PREFIX + Long.toHexString(writer));
    }
}
