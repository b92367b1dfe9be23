package dev.muster.suites.flood;

import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** An entity that stores nothing, and is far slower than its callers while the {@link Brake} is on. */
@SuppressWarnings("ArrayRecordComponent") // A payload only takes up space, and is never compared.
final class Sink extends Entity<Sink> {
    /** Counts per JVM, so that the count outlives a passivation or a move. */
    static final AtomicLong HANDLED = new AtomicLong();

    record Pour(byte[] payload) implements Request<Sink, Long> {}

    /** Takes many times more memory when it is parsed than as JSON. */
    record PourNumbers(List<Long> numbers) implements Request<Sink, Long> {}

    /** Returns a text of the given length. The tag makes queries differ. */
    record Fetch(int length, long tag) implements Request<Sink, String> {}

    Sink() {
        on(Pour.class, pour -> reply(handleSlowly()));
        on(PourNumbers.class, pour -> reply(handleSlowly()));
        on(Fetch.class, fetch -> reply("x".repeat(fetch.length())));
    }

    private static long handleSlowly() {
        Brake.apply();
        return HANDLED.incrementAndGet();
    }
}
