package dev.muster.sharding.request;

import dev.muster.membership.NodeId;
import org.jspecify.annotations.Nullable;

/** Stands for whoever has told something: takes any answer and drops it, and gets back only what cannot be done yet. */
public interface Told extends ReplyTo {
    @Override
    default long number() {
        return 0;
    }

    @Override
    default long remainingMillis() {
        return -1;
    }

    @Override
    default void isSentTo(NodeId node) {}

    @Override
    default boolean isTold() {
        return true;
    }

    @Override
    default boolean isGivenUp() {
        return false;
    }

    @Override
    default void reply(Class<?> request, @Nullable Object value) {}

    @Override
    default void answer(Answer answer) {}

    @Override
    default void fail(Verdict verdict, String text) {}
}
