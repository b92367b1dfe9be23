package dev.muster.sharding.observation;

import java.util.Locale;

/**
 * Something that is done for an entity.
 *
 * @param entityId empty for a hand-off, which is of a whole shard
 * @param requestName the name of the request's class; empty if the step is not for one request
 */
public record EntityStep(Kind kind, String entityType, String entityId, String requestName) {
    /** What is done, and where it is seen. */
    public enum Kind {
        /** At the caller, until the answer is there. */
        ASK,
        /** At the caller; it takes no time, and is seen in traces only. */
        TELL,
        /** At the owner, from taking a request until it is answered, with its write. */
        HANDLE,
        /** One write to the store. */
        PERSIST,
        /** An entity comes into memory. */
        RECOVER,
        /** An entity waits for what it has piped to itself; seen in traces only. */
        PIPE,
        /** At the former owner, from the moment that a shard is to move until it has stopped there. */
        HAND_OFF;

        private final String label = name().toLowerCase(Locale.ROOT).replace("_", "");

        /** Its name in metrics and traces. */
        public String label() {
            return label;
        }
    }

    /** How it has ended. */
    public enum Result {
        SUCCESS,
        /** The entity has said no. */
        REJECTED,
        /** Nothing was done, and it may be tried again. */
        REFUSED,
        TIMEOUT,
        FAILED;

        private final String label = name().toLowerCase(Locale.ROOT);

        /** Its name in metrics and traces. */
        public String label() {
            return label;
        }
    }

    /** Another step for the same request. */
    EntityStep withKind(Kind newKind) {
        return new EntityStep(newKind, entityType, entityId, requestName);
    }
}
