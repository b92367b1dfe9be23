package dev.muster.sharding.cluster.placement;

import dev.muster.membership.NodeId;
import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.sharding.core.lifecycle.HandOffDeadlines;
import dev.muster.sharding.pekko.DrainSchedule;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/** The shards with entities that each leaving member has announced, for the coordinators on this node. Thread safe. */
public final class AnnouncedDrains implements Extension {
    private static final PerSystemExtensionId<AnnouncedDrains> ID =
            new PerSystemExtensionId<>(system -> new AnnouncedDrains());

    private final Map<String, Map<String, List<Integer>>> byAddress = new ConcurrentHashMap<>();

    private AnnouncedDrains() {}

    public static AnnouncedDrains of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    public void put(NodeId member, Map<String, List<Integer>> shardsByType) {
        byAddress.put(member.address(), shardsByType);
    }

    public void remove(NodeId member) {
        byAddress.remove(member.address());
    }

    DrainSchedule.@Nullable Announcement find(String address, String typeName) {
        List<Integer> shards = byAddress.getOrDefault(address, Map.of()).get(typeName);
        return shards == null
                ? null
                : new DrainSchedule.Announcement(
                        shards.stream().map(String::valueOf).collect(Collectors.toSet()),
                        HandOffDeadlines.DEFAULT.step());
    }
}
