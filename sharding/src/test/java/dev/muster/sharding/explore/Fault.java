package dev.muster.sharding.explore;

/** A mistake in the code around the state machines, which the exploration must find. */
enum Fault {
    /** The machines as they are. */
    NONE,
    /** An entity that has left memory closes its mailbox without a look whether something has come. */
    CLOSES_WITHOUT_A_LOOK,
    /** Who has found an activation puts its message there, although it has closed since. */
    PUTS_INTO_CLOSED_MAILBOXES,
    /** The shard stops before its entities have left memory. */
    STOPS_WITH_ENTITIES_IN_MEMORY,
    /** Nobody counts who is inside: a grace period is over at once. */
    NO_IN_FLIGHT_COUNT,
    /** A route that asks opens at once to where its region believes the shard to be. */
    OPENS_ON_A_GUESS,
    /** A route is not told that a member was removed. */
    KEEPS_ROUTES_TO_REMOVED_MEMBERS,
    /** A flush counts, whatever its round. */
    IGNORES_ROUNDS,
    /** A node that joins answers who owns a shard although it has no lease yet. */
    ANSWERS_WITHOUT_A_LEASE,
    /** A node that leaves gives up a hand-off that takes long. */
    FORGETS_THAT_IT_LEAVES,
    /** A node that leaves stops a shard when Pekko says so, without waiting for its senders. */
    STOPS_BEFORE_IT_IS_AT_REST
}
