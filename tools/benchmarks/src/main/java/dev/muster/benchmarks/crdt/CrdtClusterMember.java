package dev.muster.benchmarks.crdt;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.transport.ThrottlerTransportAdapter;

/**
 * An actor system that is a cluster member, set up identically for all subjects. It counts its replication traffic and
 * can be partitioned from other members.
 */
@SuppressWarnings("deprecation") // Pekko deprecates its link throttling commands outside its own tests
final class CrdtClusterMember {
    private static final Config SETTINGS = ConfigFactory.parseString("""
            pekko.actor.provider = cluster
            pekko.actor.allow-java-serialization = off
            pekko.stdout-loglevel = OFF
            pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
            pekko.remote.artery.bind.bind-timeout = 30 s
            pekko.remote.artery.advanced.instruments = [
              "dev.muster.membership.connection.ConnectionStamps", "dev.muster.benchmarks.crdt.ReplicationTrafficMeter"]
            pekko.remote.artery.advanced.test-mode = on
            pekko.remote.artery.advanced.compression.actor-refs.advertisement-interval = 2 s
            pekko.remote.artery.advanced.compression.manifests.advertisement-interval = 2 s
            pekko.cluster.jmx.enabled = off
            pekko.coordinated-shutdown.exit-jvm = off
            """);

    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(60);
    private static final long POLL_INTERVAL_NANOS = 1_000_000;

    private final ActorSystem<Void> system;
    private final Cluster cluster;

    CrdtClusterMember(Config overrides) {
        Config config = overrides.withFallback(SETTINGS).withFallback(ConfigFactory.load());
        this.system = ActorSystem.create(Behaviors.empty(), "bench", config);
        this.cluster = Cluster.get(system);
    }

    ActorSystem<Void> system() {
        return system;
    }

    /** Returns the commands that all nodes of this case support. */
    ChildCommandServer commands() {
        return new ChildCommandServer()
                .on("address", request -> NamedValues.empty().with("address", cluster.selfAddress()))
                .on("join", request -> join(request.getString("seed"), request.getInt("members")))
                .on(
                        "cut",
                        request -> setLinkMode(
                                request.getString("other"), ThrottlerTransportAdapter.blackholeThrottleMode()))
                .on(
                        "heal",
                        request -> setLinkMode(
                                request.getString("other"), ThrottlerTransportAdapter.unthrottledThrottleMode()))
                .on("bytes", request -> NamedValues.empty().with("bytes", ReplicationTrafficMeter.totalBytesSent()))
                .on("bytes-to", request -> bytesSentTo(request.getString("other")));
    }

    private static NamedValues bytesSentTo(String peerAddress) {
        return NamedValues.empty()
                .with("bytes", ReplicationTrafficMeter.bytesSentTo(AddressFromURIString.parse(peerAddress)));
    }

    /**
     * Joins through {@code seed}, which is this node itself if it forms the cluster, and waits until the expected
     * number of members is Up.
     */
    private NamedValues join(String seed, int expectedMembers) {
        cluster.join(AddressFromURIString.parse(seed));
        if (!pollUntil(JOIN_TIMEOUT, () -> countUpMembers() >= expectedMembers)) {
            throw new IllegalStateException(
                    expectedMembers + " members were not up within " + JOIN_TIMEOUT.toSeconds() + " s");
        }
        return NamedValues.empty();
    }

    private long countUpMembers() {
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .filter(member -> member.status() == MemberStatus.up())
                .count();
    }

    /** Blocks or restores the traffic to and from the peer. Neither node notices the change immediately. */
    private NamedValues setLinkMode(String peerAddress, ThrottlerTransportAdapter.ThrottleMode mode) {
        Address address = AddressFromURIString.parse(peerAddress);
        ExtendedActorSystem classic = (ExtendedActorSystem) Adapter.toClassic(system);
        ((RemoteActorRefProvider) classic.provider())
                .transport()
                .managementCommand(new ThrottlerTransportAdapter.SetThrottle(
                        address, ThrottlerTransportAdapter.bothDirection(), mode));
        return NamedValues.empty();
    }

    /** Polls the condition every millisecond and returns whether it became true before the timeout. */
    static boolean pollUntil(Duration timeout, BooleanSupplier condition) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline >= 0) {
                return false;
            }
            LockSupport.parkNanos(POLL_INTERVAL_NANOS);
        }
        return true;
    }
}
