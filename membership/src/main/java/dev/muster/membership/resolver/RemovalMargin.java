package dev.muster.membership.resolver;

import com.typesafe.config.Config;
import dev.muster.membership.downing.LeaseCheckedScope;
import java.time.Duration;
import org.apache.pekko.actor.ActorSystem;

/**
 * Determines how long Pekko waits before it restarts the actors of a removed member.
 *
 * <p>Muster's entities check the node lease and need no margin. An application's own singletons and sharded actors on
 * the same actor system do not check it. They get two precautions: their node stops after a fixed time without a lease,
 * and the margin outlasts that time. Pekko's singleton manager reads the margin when it starts, also as part of a shard
 * region, so reading it is what enables the first precaution. {@link dev.muster.membership.downing.ShardRegions} covers
 * regions without such a manager. Thread safe.
 */
final class RemovalMargin {
    private static final String PROTECT_KEY = DowningConfig.ROOT + ".protect-pekko-actors";

    private RemovalMargin() {}

    static Duration read(ActorSystem system, DowningConfig downing) {
        Config config = system.settings().config();
        if (LeaseCheckedScope.isActive() || !downing.settings().isLeaseEnforced() || !config.getBoolean(PROTECT_KEY)) {
            return downing.removalMargin();
        }
        DowningExtension.get(system).noteUnleasedActors();
        return downing.settings().unleasedActorTimeout().plus(config.getDuration(DowningConfig.STOP_WITHIN_KEY));
    }
}
