package dev.muster.benchmarks.load;

import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;

/**
 * A Muster entity with almost no state, so that its activation time and heap usage show only the overhead of the
 * runtime.
 */
@Wire("Blank")
public final class MinimalEntity extends Entity<MinimalEntity> {
    private long touchCount;

    /** Returns how many times this request has been received. */
    public record Touch() implements Request<MinimalEntity, Long> {}

    MinimalEntity() {
        on(Touch.class, touch -> {
            touchCount++;
            return reply(touchCount);
        });
    }
}
