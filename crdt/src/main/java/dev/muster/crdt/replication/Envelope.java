package dev.muster.crdt.replication;

import org.apache.pekko.actor.DeadLetterSuppression;

/**
 * A message between the replicators of two nodes, as it travels. Both know each other's address from the membership. What does not arrive is
 * sent again, and a node that stops still gets some, so their loss is not worth a line in the log.
 *
 * @param from uid of the incarnation that sent it
 * @param to uid of the incarnation it is for; another one at the same address drops it
 * @param message what is said
 */
public record Envelope(long from, long to, ReplicationMessage message)
        implements ReplicatorActor.Command, DeadLetterSuppression {}
