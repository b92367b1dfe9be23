package dev.muster.entities.behavior;

import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** One of Muster's own entities that observes its outbox and can suspend it. Only the entity's thread calls it. */
public interface OutboxController {
    /** Is called before the recovery, with a source of the number of unanswered messages. */
    void attachOutbox(IntSupplier unansweredCount);

    /** Returns why no message may be sent now, or null. Each attempt then fails, and is listed with this reason. */
    @Nullable
    String checkSuspension();
}
