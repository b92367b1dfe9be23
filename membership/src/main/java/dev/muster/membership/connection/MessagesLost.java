package dev.muster.membership.connection;

import dev.muster.membership.pekko.ClusterPacer;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;

/**
 * Published on the event stream of both nodes when a gap shows that messages between their actors were lost, in either
 * direction. A connection that is merely slow never causes it. Messages that Artery drops before it numbers them, as
 * from a full queue, leave no gap, so a protocol still needs a slow timer.
 */
public record MessagesLost(Address peer) implements ClusterPacer.Loss, NoSerializationVerificationNeeded {}
