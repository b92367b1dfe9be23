package dev.muster.sharding.testkit;

import dev.muster.sharding.EntityException;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An ask that the test has sent to the entity. The instance also serves as the scheduler key of the ask's timeout,
 * which is not canceled when the entity restarts.
 */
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
