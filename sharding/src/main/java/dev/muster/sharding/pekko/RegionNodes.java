package dev.muster.sharding.pekko;

import java.util.Collection;
import java.util.List;
import org.apache.pekko.actor.ActorRef;

/** Sends the messages for which Pekko's regions have no counterpart from a coordinator to their nodes. Thread safe. */
public interface RegionNodes {
    /** Makes the region's node call {@link ShardHomes#forget}. */
    void forgetHomes(ActorRef region, List<String> shards, ActorRef replyTo);

    /** Reports that shards have new homes, so that locate requests that went to the former ones are repeated. */
    void announceMoved(Collection<ActorRef> regions, List<String> shards);
}
