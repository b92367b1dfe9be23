package dev.muster.sharding.testkit;

import dev.muster.sharding.EntityException;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The test's side of one ask. It is also the key of the ask's timeout, which outlives a restart of the entity. */
final class KitPendingAsk {
    private final BiConsumer<@Nullable Object, @Nullable EntityException> onComplete;
    private boolean isCompleted;

    KitPendingAsk(BiConsumer<@Nullable Object, @Nullable EntityException> onComplete) {
        this.onComplete = onComplete;
    }

    void complete(@Nullable Object value, @Nullable EntityException failure) {
        isCompleted = true;
        onComplete.accept(value, failure);
    }

    boolean isCompleted() {
        return isCompleted;
    }
}
