package dev.muster.benchmarks.membership;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.membership.wire.LaneCounters;
import java.time.Duration;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;

/** The child JVM of the {@code membership} case: a Muster or Pekko cluster member that runs nothing but membership. */
public final class MemberNode {
    /**
     * Disables the library extensions, because the receptionist of a typed actor system would add replication traffic.
     */
    private static final Config SETTINGS = ConfigFactory.parseString("""
            pekko.actor.provider = cluster
            pekko.actor.allow-java-serialization = off
            pekko.actor.typed.library-extensions = []
            pekko.stdout-loglevel = OFF
            pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
            pekko.remote.artery.advanced.instruments = [
              "dev.muster.membership.connection.ConnectionStamps",
              "dev.muster.benchmarks.membership.MembershipTrafficMeter"]
            """);

    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private final Cluster cluster;

    MemberNode(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> commands(
                MembershipSubject.fromLabel(NamedValues.parse(arguments[0]).getString("subject"))));
    }

    private static ChildCommandServer commands(MembershipSubject subject) {
        Config config = subject.config().withFallback(SETTINGS).withFallback(ConfigFactory.load());
        MemberNode node = new MemberNode(Cluster.get(ActorSystem.create("bench", config)));
        return new ChildCommandServer()
                .on("address", request -> NamedValues.empty().with("address", node.cluster.selfAddress()))
                .on("join", request -> node.join(request.getString("seed")))
                .on("reach", request -> node.awaitMembers(request.getInt("members")))
                .on("spent", request -> node.readUsage(request.getInt("members")));
    }

    private NamedValues join(String seed) {
        cluster.join(AddressFromURIString.parse(seed));
        return NamedValues.empty();
    }

    NamedValues awaitMembers(int expectedMembers) throws InterruptedException {
        long deadline = System.nanoTime() + JOIN_TIMEOUT.toNanos();
        while (countReachableMembers() != expectedMembers) {
            if (System.nanoTime() - deadline >= 0) {
                throw new IllegalStateException(expectedMembers + " members were not up and reachable within "
                        + JOIN_TIMEOUT.toSeconds() + " s");
            }
            Thread.sleep(POLL_INTERVAL.toMillis());
        }
        return NamedValues.empty();
    }

    /**
     * Returns this node's traffic and CPU time so far. Fails if a member is unreachable, because that causes extra
     * traffic and invalidates the result.
     */
    NamedValues readUsage(int expectedMembers) {
        if (countReachableMembers() != expectedMembers) {
            throw new IllegalStateException(
                    "Only " + countReachableMembers() + " of " + expectedMembers + " members were up and reachable");
        }
        return MembershipTrafficMeter.snapshot(LaneCounters.of(cluster.system()))
                .with("cpu", HostMachine.processCpuNanos())
                .with("now", System.nanoTime());
    }

    private long countReachableMembers() {
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                        .filter(member -> member.status() == MemberStatus.up())
                        .count()
                - cluster.state().getUnreachable().size();
    }
}
