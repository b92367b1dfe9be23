package dev.muster.sharding.cluster.placement;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.sharding.pekko.DrainSchedule;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.cluster.Member;
import org.jspecify.annotations.Nullable;

/** The shards with entities that each leaving member has announced, for the coordinators on this node. Thread safe. */
public final class AnnouncedDrains implements Extension {
    private static final PerSystemExtensionId<AnnouncedDrains> ID =
            new PerSystemExtensionId<>(system -> new AnnouncedDrains());

    private record Drain(Map<String, List<Integer>> shardsByType, Duration step) {}

    private final Map<String, Drain> byAddress = new ConcurrentHashMap<>();

    private final Set<NodeId> leavers = ConcurrentHashMap.newKeySet();

    private AnnouncedDrains() {}

    public static AnnouncedDrains of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    public void put(NodeId member, Map<String, List<Integer>> shardsByType, Duration step) {
        byAddress.put(member.address(), new Drain(shardsByType, step));
    }

    /** Records that a member has announced its leave, which can be long before its hand-off. */
    public void addLeaver(NodeId member) {
        leavers.add(member);
    }

    boolean isLeaving(Member member) {
        return !leavers.isEmpty() && leavers.contains(MembershipView.toNodeId(member.uniqueAddress()));
    }

    public void remove(NodeId member) {
        leavers.remove(member);
        byAddress.remove(member.address());
    }

    DrainSchedule.@Nullable Announcement find(String address, String typeName) {
        Drain drain = byAddress.get(address);
        List<Integer> shards = drain == null ? null : drain.shardsByType().get(typeName);
        return drain == null || shards == null
                ? null
                : new DrainSchedule.Announcement(
                        shards.stream().map(String::valueOf).collect(Collectors.toSet()), drain.step());
    }
}
