package dev.muster.benchmarks.manynodes;

import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorSystem;

/** A running Muster or Pekko node that shares its JVM with others. Thread safe. */
interface HostedNode {
    ActorSystem system();

    /** Returns whether this node sees exactly {@code count} members, all of them up and reachable. */
    boolean seesMembers(int count);

    /** Returns whether the node's lease is valid, or true if the subject has no leases. */
    boolean hasLease();

    /** Asks an entity for its total, without changing it. */
    CompletionStage<Long> read(int entity);

    /** Leaves the cluster gracefully and waits until the node has stopped. */
    void leave();
}
