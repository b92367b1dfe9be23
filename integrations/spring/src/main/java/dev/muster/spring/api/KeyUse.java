package dev.muster.spring.api;

import dev.muster.runtime.http.IdempotencyHeaders;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Records whether a controller has passed the idempotency key of its request to an entity. Thread safe.
 *
 * <p>The controller may do so on any thread, even after its response has been recycled, so only the web stack decides
 * when the header is added.
 */
public final class KeyUse {
    /** The name of the request attribute that contains the instance. */
    public static final String ATTRIBUTE = KeyUse.class.getName();

    private volatile boolean isUsed;

    /** The thread that is dispatching a servlet request, and so may change its response. */
    private volatile @Nullable Thread dispatcher;

    KeyUse() {}

    /** Returns whether the key has been used, given the value of {@link #ATTRIBUTE}. */
    public static boolean isUsed(@Nullable Object attribute) {
        return attribute instanceof KeyUse use && use.isUsed;
    }

    void record() {
        isUsed = true;
    }

    void setDispatcher(@Nullable Thread thread) {
        dispatcher = thread;
    }

    boolean isOnDispatcher() {
        return Thread.currentThread().equals(dispatcher);
    }

    void reportIfUsed(BiConsumer<String, String> addResponseHeader) {
        if (isUsed) {
            addResponseHeader.accept(IdempotencyHeaders.KEY_USED, "1");
            addResponseHeader.accept("Access-Control-Expose-Headers", IdempotencyHeaders.KEY_USED);
        }
    }
}
