package dev.muster.crdt.replication;

import org.apache.pekko.actor.DeadLetterSuppression;

/**
 * A message between the replicators of two nodes. It contains no addresses, because both nodes have them from the
 * membership. Dead letters are not logged: lost messages are resent, and a stopping node is expected to receive a few.
 *
 * @param from the uid of the sending incarnation
 * @param to the uid of the intended incarnation; a different incarnation at the same address drops the message
 * @param message the payload
 */
public record Envelope(long from, long to, ReplicationMessage message)
        implements ReplicatorActor.Command, DeadLetterSuppression {}
