package dev.muster.entities.queue;

import dev.muster.entities.foundation.request.ReceiverWait;
import dev.muster.entities.foundation.request.RequestObstacle;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The reason why a request cannot run in its turn.
 *
 * @param reason a clause for the error text of a request that waits in vain
 * @param isOver returns whether the request should be tried again
 * @param receiverWait null unless the obstacle is {@link RequestObstacle#RECEIVER}
 */
public record Blocker(
        RequestObstacle obstacle,
        String reason,
        BooleanSupplier isOver,
        @Nullable ReceiverWait receiverWait) {
    /** The owner of the queue ends this wait itself, because the entity may have to start first. */
    public static final Blocker NO_LEASE = new Blocker(RequestObstacle.NO_LEASE, "its node has no lease", () -> false);

    public Blocker(RequestObstacle obstacle, String reason, BooleanSupplier isOver) {
        this(obstacle, reason, isOver, null);
    }

    Blocker as(RequestObstacle other) {
        return new Blocker(other, reason, isOver, receiverWait);
    }

    public static Blocker forReceiver(ReceiverWait wait) {
        return new Blocker(RequestObstacle.RECEIVER, "the receiver of its tells has no room", wait::hasRoom, wait);
    }
}
