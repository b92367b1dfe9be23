package dev.muster.sharding.cluster.routing;

import dev.muster.membership.NodeId;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.sharding.cluster.routing.ControlMessage.OwnerNotice;
import dev.muster.sharding.cluster.routing.ControlMessage.OwnerNotices;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.pekko.actor.ActorRef;

/**
 * Sends the notices of one entity type's owner actors in one message for each member. The shards of a group drain and
 * stop at about the same time, but in separate actors, so a notice waits a moment for the others. Thread safe.
 */
final class NoticeBatcher {
    private static final Duration LINGER = Duration.ofMillis(5);

    private final ShardingNode node;

    @GuardedBy("this")
    private final Map<NodeId, List<OwnerNotice>> waiting = new TreeMap<>();

    NoticeBatcher(ShardingNode node) {
        this.node = node;
    }

    synchronized void send(NodeId member, OwnerNotice notice) {
        if (member.equals(node.self())) {
            sendNow(member, List.of(notice));
            return;
        }
        if (waiting.isEmpty()) {
            node.cluster().schedule(LINGER, this::flush);
        }
        waiting.computeIfAbsent(member, first -> new ArrayList<>()).add(notice);
    }

    private synchronized void flush() {
        waiting.forEach((member, notices) -> {
            for (int start = 0; start < notices.size(); start += OwnerNotices.MAX_NOTICES) {
                sendNow(member, notices.subList(start, Math.min(notices.size(), start + OwnerNotices.MAX_NOTICES)));
            }
        });
        waiting.clear();
    }

    private void sendNow(NodeId member, List<OwnerNotice> notices) {
        node.controlActorOf(member).tell(new OwnerNotices(notices.get(0).type(), notices), ActorRef.noSender());
    }
}
