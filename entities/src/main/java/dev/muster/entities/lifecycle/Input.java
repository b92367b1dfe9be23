package dev.muster.entities.lifecycle;

/** The class of a message in an entity's mailbox, which is all that the {@link Lifecycle} knows about it. */
public sealed interface Input {
    /** A message whose sender expects it to be handled or refused. It starts an inactive entity. */
    enum Request implements Input {
        /** An ask, a tell or another entity's outbox message. */
        CALL,
        /**
         * A call that an erased entity may be able to answer without being revived: a declared query, or an outbox
         * message, which may be a late copy.
         */
        READ,
        /** A receiver's question whether an outbox message may still be resent. It only probes an inactive entity. */
        SETTLEMENT_QUERY,
        /** An operator's command to retry or discard stored work. */
        REPAIR
    }

    /** A message that the entity has arranged for itself. Only a wake-up outlives the instance. */
    enum OwnWork implements Input {
        /** Stored reminders or outbox messages may be due. It only probes an inactive entity. */
        WAKEUP,
        PIPE_RESULT,
        /** A timer, the reply to an outbox message, or any other continuation of the instance. */
        CONTINUATION
    }

    /** A message that serves subscribers. */
    enum Poll implements Input {
        /** A node's poll for live updates. It starts an inactive entity, unless that is erased. */
        POLL,
        /** The instance's timer for refreshing and expiring its polls. */
        REFRESH
    }

    /** A command to the lifecycle itself. */
    enum Control implements Input {
        /** Activates the entity without a request. */
        ACTIVATE,
        /** Like {@link #ACTIVATE}, but if the entity turns out to be erased, takes it off the list instead. */
        RESUME_ERASURE,
        /** Deactivates a dormant entity of a remembered type, which nothing evicts, unless it is watched. */
        CHECK_DORMANCY,
        /** Passivates the entity after it has handled the messages ahead of this command. */
        PASSIVATE,
        /** Like {@link #PASSIVATE}, but canceled if the entity has become busy since it was selected. */
        EVICT,
        /** Ends the restart backoff, so that the next request can activate the entity. */
        END_BACKOFF,
        /** Starts a remembered entity that is waiting for the node lease, if the lease is back. */
        CHECK_LEASE,
        /** Makes the entity notice that its shard has stopped. */
        TERMINATE
    }
}
