package dev.muster.entities.foundation.observation;

import java.util.Locale;

/**
 * Describes an operation on an entity that can be timed and traced, such as an ask, a write or a recovery.
 *
 * @param entityId the entity's id; empty for a hand-off, which concerns a whole shard
 * @param requestName the simple name of the request's class; empty if the step does not belong to a single request
 */
public record EntityStep(Kind kind, String entityType, String entityId, String requestName) {
    /** The type of operation, which also determines the node on which it is measured. */
    public enum Kind {
        /** An ask, measured at the caller until the reply arrives. */
        ASK,
        /** A one-way message, observed at the sender. It has no duration and appears only in traces. */
        TELL,
        /** The handling of a request on the entity's node, measured until the reply and including any write. */
        HANDLE,
        /** One write to the store. */
        PERSIST,
        /** The recovery of an entity from the store when it is activated. */
        RECOVER,
        /** An entity's wait for a stage that it has piped to itself. It appears only in traces. */
        PIPE,
        /**
         * A shard hand-off, measured on the previous owner from the start of the move until the shard has stopped
         * there.
         */
        HAND_OFF;

        private final String label = name().toLowerCase(Locale.ROOT).replace("_", "");

        /** Returns the name used in metrics and traces. */
        public String label() {
            return label;
        }
    }

    /** The outcome of a step. */
    public enum Result {
        SUCCESS,
        /** The entity rejected the request. */
        REJECTED,
        /** The request was not accepted, because of overload or a shard move, and can safely be retried. */
        REFUSED,
        TIMEOUT,
        FAILED;

        private final String label = name().toLowerCase(Locale.ROOT);

        /** Returns the name used in metrics and traces. */
        public String label() {
            return label;
        }
    }

    /** Returns a step of a different kind for the same entity and request. */
    EntityStep withKind(Kind newKind) {
        return new EntityStep(newKind, entityType, entityId, requestName);
    }
}
