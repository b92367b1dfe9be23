package dev.muster.benchmarks.load;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorSystem;

/** A running node of a system under test: one actor system that hosts entities, possibly in a cluster with others. */
public interface SubjectNode {
    /** The ask timeout, which is longer than a cluster needs to allocate its shards. */
    Duration ASK_TIMEOUT = Duration.ofSeconds(30);

    /** Returns a reference to the counter entity with this id. */
    TargetEntity target(String entityId);

    /** Asks an entity that has almost no state. The first call for an id activates it. */
    CompletionStage<?> askMinimalEntity(String entityId);

    /** Returns the underlying actor system. */
    ActorSystem system();

    /** Leaves the cluster gracefully, handing off all shards, and waits until the node has stopped. */
    void leave();
}
