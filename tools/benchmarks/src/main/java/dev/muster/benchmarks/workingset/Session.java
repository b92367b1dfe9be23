package dev.muster.benchmarks.workingset;

import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;

/** An entity that stores nothing, and therefore cannot be evicted. */
public final class Session extends Entity<Session> {
    private static final int BYTES = 10_000;

    private byte[] data = {};

    /** Fills the session, and returns its size. */
    public record Open() implements Request<Session, Integer> {}

    public Session() {
        on(Open.class, open -> {
            data = new byte[BYTES];
            return reply(data.length);
        });
    }
}
