package dev.muster.sharding.pekko;

import dev.muster.membership.retry.Backoff;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.ddata.Key;
import org.apache.pekko.cluster.ddata.LWWRegister;
import org.apache.pekko.cluster.ddata.LWWRegisterKey;
import org.apache.pekko.cluster.ddata.Replicator;
import org.apache.pekko.cluster.ddata.SelfUniqueAddress;
import org.apache.pekko.cluster.sharding.ClusterShardingSettings.TuningParameters;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$State;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.DurationConverters;

/**
 * Repeats a coordinator's read or write of its replicated state after a timeout, with the same quorum as Pekko.
 *
 * <p>Each attempt carries all allocations to or from most members, and discards the replies to the previous one. With
 * a fixed timeout, a cluster that needs longer would never finish, and the attempts would keep it slow. The timeout
 * therefore doubles. It stays short where one silent member can block the quorum, which is in a small cluster or while
 * a member is unreachable, because only an attempt that starts after its removal succeeds. Not thread safe.
 */
final class StateRetries {
    /** Up to this size, Pekko's read quorum or write quorum includes every member. */
    private static final int MAX_SMALL_CLUSTER = 12;

    private static final Duration MAX_TIMEOUT = Duration.ofSeconds(8);

    private final Cluster cluster;
    private final Key<LWWRegister<ShardCoordinator$Internal$State>> key;
    private final TuningParameters settings;
    private final int majorityMinCap;
    private final Consumer<Object> sendToReplicator;
    private int failedReads;

    StateRetries(
            Cluster cluster,
            String typeName,
            TuningParameters settings,
            int majorityMinCap,
            Consumer<Object> sendToReplicator) {
        this.cluster = cluster;
        this.key = LWWRegisterKey.create(typeName + "CoordinatorState");
        this.settings = settings;
        this.majorityMinCap = majorityMinCap;
        this.sendToReplicator = sendToReplicator;
    }

    void repeatRead() {
        FiniteDuration timeout = nextTimeout(settings.waitingForStateTimeout(), ++failedReads);
        int extra = settings.coordinatorStateReadMajorityPlus();
        Replicator.ReadConsistency quorum = extra == Integer.MAX_VALUE
                ? new Replicator.ReadAll(timeout)
                : new Replicator.ReadMajorityPlus(timeout, extra, majorityMinCap);
        sendToReplicator.accept(new Replicator.Get<>(key, quorum));
    }

    void repeatWrite(ShardCoordinator$Internal$State state, Object event, int failures) {
        FiniteDuration timeout = nextTimeout(settings.updatingStateTimeout(), failures);
        int extra = settings.coordinatorStateWriteMajorityPlus();
        Replicator.WriteConsistency quorum = extra == Integer.MAX_VALUE
                ? new Replicator.WriteAll(timeout)
                : new Replicator.WriteMajorityPlus(timeout, extra, majorityMinCap);
        SelfUniqueAddress self = new SelfUniqueAddress(cluster.selfUniqueAddress());
        sendToReplicator.accept(new Replicator.Update<>(
                key,
                LWWRegister.create(self, state),
                quorum,
                Optional.of(event),
                register -> register.withValue(self, state)));
    }

    private FiniteDuration nextTimeout(FiniteDuration configured, int failures) {
        CurrentClusterState state = cluster.state();
        return DurationConverters.toScala(timeoutAfter(
                failures,
                DurationConverters.toJava(configured),
                state.members().size(),
                state.unreachable().nonEmpty()));
    }

    static Duration timeoutAfter(int failures, Duration configured, int memberCount, boolean hasUnreachableMember) {
        boolean staysFixed =
                memberCount <= MAX_SMALL_CLUSTER || hasUnreachableMember || configured.compareTo(MAX_TIMEOUT) >= 0;
        return staysFixed
                ? configured
                : Backoff.between(configured, MAX_TIMEOUT).delay(failures + 1);
    }
}
