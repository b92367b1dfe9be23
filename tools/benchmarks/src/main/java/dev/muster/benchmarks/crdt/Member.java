package dev.muster.benchmarks.crdt;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.process.Commands;
import dev.muster.benchmarks.process.Words;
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

/** One member of a cluster, the same on both sides: a system whose replication is counted, and which can be cut off from others. */
@SuppressWarnings("deprecation") // Pekko keeps the commands that cut links for its own tests only
final class Member {
    private static final Config SETTINGS = ConfigFactory.parseString("""
            pekko.actor.provider = cluster
            pekko.actor.allow-java-serialization = off
            pekko.stdout-loglevel = OFF
            pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
            pekko.remote.artery.bind.bind-timeout = 30 s
            pekko.remote.artery.advanced.instruments = ["dev.muster.benchmarks.crdt.Traffic"]
            pekko.remote.artery.advanced.test-mode = on
            pekko.remote.artery.advanced.compression.actor-refs.advertisement-interval = 2 s
            pekko.remote.artery.advanced.compression.manifests.advertisement-interval = 2 s
            pekko.cluster.jmx.enabled = off
            pekko.coordinated-shutdown.exit-jvm = off
            """);

    private static final Duration UP_WITHIN = Duration.ofSeconds(60);
    private static final long LOOK_NANOS = 1_000_000;

    private final ActorSystem<Void> system;
    private final Cluster cluster;

    Member(Config special) {
        Config config = special.withFallback(SETTINGS).withFallback(ConfigFactory.load());
        this.system = ActorSystem.create(Behaviors.empty(), "bench", config);
        this.cluster = Cluster.get(system);
    }

    ActorSystem<Void> system() {
        return system;
    }

    /** What every node can be told. */
    Commands commands() {
        return new Commands()
                .on("address", order -> Words.none().with("address", cluster.selfAddress()))
                .on("join", order -> join(order.text("seed"), order.number("members")))
                .on("cut", order -> throttle(order.text("other"), ThrottlerTransportAdapter.blackholeThrottleMode()))
                .on("heal", order -> throttle(order.text("other"), ThrottlerTransportAdapter.unthrottledThrottleMode()))
                .on("bytes", order -> Words.none().with("bytes", Traffic.bytes()));
    }

    /** Joins through a member, itself if it is the first, and returns when so many are up. */
    private Words join(String seed, int members) {
        cluster.join(AddressFromURIString.parse(seed));
        if (!await(UP_WITHIN, () -> up() >= members)) {
            throw new IllegalStateException(members + " members were not up within " + UP_WITHIN.toSeconds() + " s");
        }
        return Words.none();
    }

    private long up() {
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .filter(member -> member.status() == MemberStatus.up())
                .count();
    }

    /** What passes between these two, in either direction; neither notices at once. */
    private Words throttle(String other, ThrottlerTransportAdapter.ThrottleMode mode) {
        Address address = AddressFromURIString.parse(other);
        ExtendedActorSystem classic = (ExtendedActorSystem) Adapter.toClassic(system);
        ((RemoteActorRefProvider) classic.provider())
                .transport()
                .managementCommand(new ThrottlerTransportAdapter.SetThrottle(
                        address, ThrottlerTransportAdapter.bothDirection(), mode));
        return Words.none();
    }

    /** Looks a thousand times a second; returns whether it came true in time. */
    static boolean await(Duration limit, BooleanSupplier condition) {
        long deadline = System.nanoTime() + limit.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline >= 0) {
                return false;
            }
            LockSupport.parkNanos(LOOK_NANOS);
        }
        return true;
    }
}
