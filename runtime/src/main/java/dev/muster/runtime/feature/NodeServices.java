package dev.muster.runtime.feature;

import dev.muster.crdt.Crdts;
import dev.muster.membership.Member;
import dev.muster.membership.Membership;
import dev.muster.membership.NodeLease;
import dev.muster.runtime.health.Readiness;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.runtime.timeline.Timeline;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Sharding;
import java.util.List;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The parts of a node that its features and its admin routes build on.
 *
 * @param types the entity types that the node hosts or calls
 */
public record NodeServices(
        NodeSettings settings,
        ActorSystem<?> system,
        Membership membership,
        NodeLease lease,
        Crdts crdts,
        Sharding sharding,
        List<EntityType<?>> types,
        boolean hasStore,
        Readiness readiness,
        Timeline timeline) {
    public Member self() {
        return membership.self();
    }

    public List<EntityType<?>> hostedTypes() {
        Set<String> names = sharding.localShards().keySet();
        return types.stream().filter(type -> names.contains(type.name())).toList();
    }
}
