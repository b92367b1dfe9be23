package dev.muster.sharding.testkit;

import dev.muster.sharding.EntityException;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The test's side of one ask. It is also the key of the ask's timeout, which outlives a restart of the entity. */
final class KitCaller {
    private final BiConsumer<@Nullable Object, @Nullable EntityException> onAnswer;
    private boolean isAnswered;

    KitCaller(BiConsumer<@Nullable Object, @Nullable EntityException> onAnswer) {
        this.onAnswer = onAnswer;
    }

    void answer(@Nullable Object value, @Nullable EntityException failure) {
        isAnswered = true;
        onAnswer.accept(value, failure);
    }

    boolean isAnswered() {
        return isAnswered;
    }
}
