package dev.muster.entities.foundation.subscription;

import dev.muster.sharding.EntityException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Decides which failures a watch or a feed can outlast. */
public final class SubscriptionFailures {
    private SubscriptionFailures() {}

    /**
     * Returns whether polling or subscribing again can succeed although neither the query nor the application changes.
     * An entity that cannot start or is backing off refuses polls as unavailable, so {@code ENTITY_FAILED} means that
     * the query's own handler has thrown.
     */
    public static boolean isTemporary(Throwable thrown) {
        Throwable failure = thrown instanceof CompletionException || thrown instanceof ExecutionException
                ? thrown.getCause()
                : thrown;
        if (!(failure instanceof EntityException typed)) {
            return false;
        }
        return switch (typed.reason()) {
            case OVERLOADED, UNAVAILABLE, OVERTAKEN, TIMEOUT, WRITE_FAILED, KEY_FROM_THE_FUTURE -> true;
            case REJECTED, KEY_REUSED, KEY_EXPIRED, ENTITY_FAILED, UNSERIALIZABLE -> false;
        };
    }
}
