package dev.muster.benchmarks.crdt;

import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.Presence;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The child JVM of the presence scenario: a Muster node that creates and observes presence sessions. */
public final class PresenceNode {
    private static final String TIMED_TOPIC = "room";
    private static final String LARGE_TOPIC = "hall";
    private static final int LIST_REPETITIONS = 20;

    private final Crdts crdts;

    /** The keys whose joins the subscription has reported. */
    private final Set<String> joinedKeys = ConcurrentHashMap.newKeySet();

    private PresenceNode(Crdts crdts) {
        this.crdts = crdts;
        crdts.presence(TIMED_TOPIC)
                .subscribe(diff -> diff.joined()
                        .forEach(change -> joinedKeys.add(change.entry().key())));
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> {
            CrdtClusterMember member = new CrdtClusterMember(ConfigFactory.empty());
            PresenceNode node = new PresenceNode(MusterReplica.startCrdts(member.system()));
            return member.commands()
                    .on("enter", request -> node.joinAtFixedRate(request.getInt("count"), request.getInt("rate")))
                    .on("meet", request -> node.awaitJoins(request.getInt("count"), request.getInt("limit")))
                    .on("crowd", request -> node.fillLargeTopic(request.getInt("count")))
                    .on("list", request -> node.timeListing(request.getInt("count"), request.getInt("limit")));
        });
    }

    private NamedValues joinAtFixedRate(int count, int joinsPerSecond) throws InterruptedException {
        return PropagationTimer.runAtFixedRate(
                count, joinsPerSecond, number -> crdts.presence(TIMED_TOPIC).join(userKey(number), Map.of()));
    }

    private NamedValues awaitJoins(int count, int timeoutSeconds) {
        return PropagationTimer.awaitVisible(
                count, Duration.ofSeconds(timeoutSeconds), () -> number -> joinedKeys.contains(userKey(number)));
    }

    private NamedValues fillLargeTopic(int count) {
        for (int number = 0; number < count; number++) {
            crdts.presence(LARGE_TOPIC).join(userKey(number), Map.of("status", "online"));
        }
        return NamedValues.empty();
    }

    /** Waits until the large topic has {@code count} sessions, then returns the median time to list it. */
    private NamedValues timeListing(int count, int timeoutSeconds) {
        Presence topic = crdts.presence(LARGE_TOPIC);
        if (!CrdtClusterMember.pollUntil(
                Duration.ofSeconds(timeoutSeconds), () -> topic.list().size() == count)) {
            throw new IllegalStateException("Timed out waiting for all presence sessions to replicate");
        }
        double[] millis = new double[LIST_REPETITIONS];
        for (int iteration = 0; iteration < LIST_REPETITIONS; iteration++) {
            long startNanos = System.nanoTime();
            topic.list();
            millis[iteration] = (System.nanoTime() - startNanos) / 1e6;
        }
        return NamedValues.empty().with("millis", Percentile.of(millis, 0.5));
    }

    private static String userKey(int number) {
        return "user-" + number;
    }
}
