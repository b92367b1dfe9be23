package dev.muster.benchmarks.load;

import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;

/** An entity with next to nothing in it, on the Muster side: what activation costs and memory holds is the runtime's. */
@Wire("Blank")
public final class MinimalEntity extends Entity<MinimalEntity> {
    private long touchCount;

    /** Answered with how often it was touched. */
    public record Touch() implements Request<MinimalEntity, Long> {}

    MinimalEntity() {
        on(Touch.class, touch -> {
            touchCount++;
            return reply(touchCount);
        });
    }
}
