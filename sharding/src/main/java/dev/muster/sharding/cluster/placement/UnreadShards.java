package dev.muster.sharding.cluster.placement;

import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.sharding.cluster.release.ReleaseRoles;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;

/** Fills the {@link UnreadShardTable} of every member, any of which may become the coordinator. Thread safe. */
public final class UnreadShards implements Extension {
    private static final PerSystemExtensionId<UnreadShards> ID = new PerSystemExtensionId<>(UnreadShards::new);
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);

    private final ExtendedActorSystem system;
    private final UnreadShardTable table = new UnreadShardTable();
    private final ActorRef receiver;
    private final Map<UnreadShardReport, Long> sentNanos = new ConcurrentHashMap<>();

    private UnreadShards(ExtendedActorSystem system) {
        this.system = system;
        this.receiver =
                system.systemActorOf(Props.create(Receiver.class, () -> new Receiver(table)), "muster-unread-shards");
    }

    public static UnreadShards of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Reports that this node cannot read an entity of a shard. A report can be lost, so each refusal repeats it. */
    public void report(String typeName, ShardId shard) {
        Cluster cluster = Cluster.get(system);
        UnreadShardReport report =
                new UnreadShardReport(typeName, shard, ReleaseRoles.protocolHash(cluster.getSelfRoles()));
        long nowNanos = System.nanoTime();
        Long lastNanos = sentNanos.get(report);
        if (lastNanos == null || nowNanos - lastNanos >= REPORT_INTERVAL.toNanos()) {
            sentNanos.put(report, nowNanos);
            for (Member member : cluster.state().getMembers()) {
                system.actorSelection(receiver.path().toStringWithAddress(member.address()))
                        .tell(report, ActorRef.noSender());
            }
        }
    }

    UnreadShardTable table() {
        return table;
    }

    private static final class Receiver extends AbstractActor {
        private final UnreadShardTable table;

        Receiver(UnreadShardTable table) {
            this.table = table;
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(
                            UnreadShardReport.class,
                            report -> table.onReport(report.typeName(), report.shard(), report.release()))
                    .build();
        }
    }
}
