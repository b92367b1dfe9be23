package dev.muster.sharding.explore;

/** A bug injected into the code around the state machines, which the exploration must detect. */
enum Fault {
    /** No bug is injected. */
    NONE,
    /** A passivated entity closes its mailbox without checking for new messages. */
    CLOSES_WITHOUT_A_LOOK,
    /** A sender enqueues into an activation that has closed since the lookup. */
    PUTS_INTO_CLOSED_MAILBOXES,
    /** The shard stops before its entities have been passivated. */
    STOPS_WITH_ENTITIES_IN_MEMORY,
    /** Threads inside the gate are not counted, so a grace period ends immediately. */
    NO_IN_FLIGHT_COUNT,
    /** A route opens to the region's cached shard location without waiting for the reply to its locate request. */
    OPENS_ON_A_GUESS,
    /** A route is not notified when a member is removed. */
    KEEPS_ROUTES_TO_REMOVED_MEMBERS,
    /** A flush marker is accepted regardless of its round. */
    IGNORES_ROUNDS,
    /** A joining node replies to locate requests before it has a lease. */
    ANSWERS_WITHOUT_A_LEASE,
    /** A leaving node abandons a hand-off that takes too long. */
    FORGETS_THAT_IT_LEAVES,
    /** A leaving node stops a shard as soon as Pekko requests it, without waiting for the shard's senders. */
    STOPS_BEFORE_IT_IS_AT_REST,
    /** A sender puts the messages that are handed back behind those that it has not sent. */
    HOLDS_RETURNED_MESSAGES_LAST,
    /** A shard stops before its senders have their messages back. */
    STOPS_WITHOUT_CONFIRMATIONS
}
