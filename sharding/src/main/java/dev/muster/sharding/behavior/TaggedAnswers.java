package dev.muster.sharding.behavior;

import dev.muster.sharding.Effect;
import dev.muster.sharding.codec.NotYet;
import org.jspecify.annotations.Nullable;

/** What an entity does about the answers to messages that it has stored with a tag, by which it knows them. */
public interface TaggedAnswers {
    /**
     * Looks whether the entity can take an answer now. May be called at any time.
     *
     * @throws NotYet when this release does not know what the message was about; its answer comes again
     */
    void requireKnown(String tag);

    /** The receiver has replied. */
    Effect<Void> replied(String tag, @Nullable Object reply);

    /** The receiver has refused the message. */
    Effect<Void> rejected(String tag, String reason);
}
