package dev.muster.benchmarks.membership;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.process.Commands;
import dev.muster.benchmarks.process.Machine;
import dev.muster.benchmarks.process.Words;
import java.time.Duration;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;

/** One member of either subject, in a JVM of its own, that is nothing but a member. */
public final class MemberNode {
    /** Typed actor systems replicate who is who (the receptionist); here nothing is replicated. */
    private static final Config SETTINGS = ConfigFactory.parseString("""
            pekko.actor.provider = cluster
            pekko.actor.allow-java-serialization = off
            pekko.actor.typed.library-extensions = []
            pekko.stdout-loglevel = OFF
            pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
            pekko.remote.artery.advanced.instruments = ["dev.muster.benchmarks.membership.Traffic"]
            """);

    private static final Duration UP_WITHIN = Duration.ofSeconds(60);
    private static final Duration LOOK = Duration.ofMillis(20);

    private final Cluster cluster;

    private MemberNode(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Entry point of the child. */
    public static void main(String[] arguments) {
        Commands.serve(() -> commands(Subject.labelled(Words.parse(arguments[0]).text("subject"))));
    }

    private static Commands commands(Subject subject) {
        Config config = subject.config().withFallback(SETTINGS).withFallback(ConfigFactory.load());
        MemberNode node = new MemberNode(Cluster.get(ActorSystem.create("bench", config)));
        return new Commands()
                .on("address", order -> Words.none().with("address", node.cluster.selfAddress()))
                .on("join", order -> node.join(order.text("seed")))
                .on("reach", order -> node.reach(order.number("members")))
                .on("spent", order -> node.spent(order.number("members")));
    }

    private Words join(String seed) {
        cluster.join(AddressFromURIString.parse(seed));
        return Words.none();
    }

    private Words reach(int members) throws InterruptedException {
        long deadline = System.nanoTime() + UP_WITHIN.toNanos();
        while (reachable() != members) {
            if (System.nanoTime() - deadline >= 0) {
                throw new IllegalStateException(
                        members + " members were not up and reachable within " + UP_WITHIN.toSeconds() + " s");
            }
            Thread.sleep(LOOK.toMillis());
        }
        return Words.none();
    }

    /** What this node has used and sent so far. An accused member makes traffic, and a figure with that in it is none. */
    private Words spent(int members) {
        if (reachable() != members) {
            throw new IllegalStateException(reachable() + " of " + members + " members were up and reachable");
        }
        return Traffic.counted().with("cpu", Machine.cpuNanos()).with("now", System.nanoTime());
    }

    private long reachable() {
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                        .filter(member -> member.status() == MemberStatus.up())
                        .count()
                - cluster.state().getUnreachable().size();
    }
}
