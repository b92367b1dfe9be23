package dev.muster.sharding.behavior;

import dev.muster.sharding.Effect;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.delivery.Reminders;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Handles the answers to stored messages that carry a tag. Workflows tag each message with the step that sent it. */
public interface TaggedAnswers {
    /**
     * Called by the host once, before recovery.
     *
     * @param reminders returns the entity's stored reminders, or null if it never had any
     */
    void attach(TypeProtocol protocol, Supplier<@Nullable Reminders> reminders);

    /**
     * Checks that this release knows the tag.
     *
     * @throws NotYet if it does not; the answer is delivered again later
     */
    void requireKnown(String tag);

    /**
     * Returns the handler for a reply.
     *
     * @throws NotYet if the reply cannot be accepted now; it is delivered again later
     */
    Supplier<Effect<?>> replied(String tag, @Nullable Object reply);

    /** Handles the receiver's rejection. */
    Effect<Void> rejected(String tag, String reason);
}
