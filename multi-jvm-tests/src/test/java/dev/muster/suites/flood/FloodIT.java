package dev.muster.suites.flood;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.membership.NodeLease;
import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.sharding.EntitySettings;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Floods three nodes with small heaps through each entry point in turn. The floods share one cluster, so that memory
 * which one of them leaks is missing in the next. {@code -Dflood.only=asks,http-bodies} selects some of them.
 *
 * <p>The floods use all processors, so the nodes run with the timeouts of {@link Profile#LAN}.
 */
@Tag("slow")
@ClusterTest(
        setup = FloodIT.Setup.class,
        jvmFlags = {"-Xmx256m", "-XX:+ExitOnOutOfMemoryError", FloodIT.PATIENT_STORE})
class FloodIT {
    /** The nodes share one SQLite file, whose write lock is not fair when all of them write without a break. */
    static final String PATIENT_STORE = "-Dmuster.persistence.sqlite.busy-timeout=60s";

    /** How long a flood continues after it has reached the budget. */
    private static final Duration AT_THE_LIMIT = Duration.ofSeconds(5);

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration HEALTH_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration HEALTH_INTERVAL = Duration.ofMillis(100);
    private static final int SMALL_BYTES = 200;
    private static final int LARGE_BYTES = 300 << 10;
    private static final int ASK_BYTES = 20 << 10;
    private static final int REGISTER_CAPACITY = 2000;
    private static final long MAX_IDLE_BYTES = 1 << 20;

    private final SoftAssertions softly = new SoftAssertions();

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.profile(Profile.LAN)
                    .entity(Sink.class, Sink::new)
                    .entity(
                            Register.class,
                            Register::new,
                            EntitySettings.defaults().withCapacity(REGISTER_CAPACITY))
                    .topics()
                    .web(0)
                    .api(
                            0,
                            api -> api.expose(Sink.class, Sink.PourNumbers.class)
                                    .exposeQueries(Sink.class, Sink.Fetch.class));
        }
    }

    @Test
    void nodes_keep_serving_and_lose_nothing_while_each_entry_point_is_flooded(Cluster cluster) {
        cluster.awaitAllUp();
        cluster.awaitOnAll(
                "the node holds its lease", node -> NodeLease.of(node.system()).isValid());
        ClusterNode victim = cluster.node("n2");

        softly.check(() -> selectedFloods().forEach((name, flood) -> run(cluster, victim, name, flood)));

        softly.assertAll();
    }

    private static Map<String, Function<Floods, Floods.Running>> selectedFloods() {
        Map<String, Function<Floods, Floods.Running>> floods = new LinkedHashMap<>();
        floods.put("large-local-tells", start -> start.localTells(LARGE_BYTES));
        floods.put("small-local-tells", start -> start.localTells(SMALL_BYTES));
        floods.put("large-remote-tells", start -> start.remoteTells(LARGE_BYTES));
        floods.put("small-remote-tells", start -> start.remoteTells(SMALL_BYTES));
        floods.put("asks", start -> start.asks(ASK_BYTES));
        floods.put("new-entities", Floods::newEntities);
        floods.put("stored-messages", Floods::storedMessages);
        floods.put("http-bodies", Floods::httpBodies);
        floods.put("unread-replies", Floods::unreadReplies);
        floods.put("live-updates", Floods::liveUpdates);
        String only = System.getProperty("flood.only");
        if (only != null) {
            List<String> names = List.of(only.split(",", -1));
            assertThat(names).as("flood.only").isSubsetOf(floods.keySet());
            floods.keySet().retainAll(names);
        }
        return floods;
    }

    private void run(Cluster cluster, ClusterNode victim, String name, Function<Floods, Floods.Running> start) {
        cluster.note("flood " + name);
        // Each flood looks up the victim's entities again, because the one before may have caused shards to move.
        Floods floods = new Floods(cluster, victim);
        List<Traffic> bystanders =
                startBystanders(cluster, Floods.sinksOn(victim, "quiet", 1).get(0));
        setBrakes(cluster, true);
        Floods.Running flood = start.apply(floods);
        try {
            softly.check(() -> await(
                    cluster,
                    name + " reaches the budget",
                    () -> flood.limitHits().getAsLong() > 0));
            cluster.during("no node exits during " + name, AT_THE_LIMIT, () -> allAlive(cluster));
            stop(flood.sources());
            setBrakes(cluster, false);
            awaitDrained(cluster, name, flood);
        } finally {
            // The senders in this JVM would otherwise outlive a failed test.
            Stream.concat(flood.sources().stream(), bystanders.stream())
                    .filter(Flooder.class::isInstance)
                    .forEach(Traffic::stop);
        }
        stop(bystanders);
        await(cluster, "the bystanders have their replies", () -> total(bystanders, Traffic.Outcomes::pending) == 0);

        cluster.note(
                name + ": " + flood.sources().stream().map(Traffic::outcomes).toList());
        cluster.note("bystanders: " + bystanders.stream().map(Traffic::outcomes).toList());
        for (Traffic source : flood.sources()) {
            softly.assertThat(source.outcomes().errors())
                    .as("errors of %s", name)
                    .isEmpty();
        }
        for (int index = 0; index < bystanders.size(); index++) {
            Traffic.Outcomes outcomes = bystanders.get(index).outcomes();
            softly.assertThat(outcomes.acknowledged())
                    .as("replies to bystander %d during %s", index + 1, name)
                    .isPositive();
            softly.assertThat(outcomes.unknown() + outcomes.errors().size())
                    .as("failures of bystander %d during %s: %s", index + 1, name, outcomes)
                    .isZero();
        }
    }

    /** Waits until everything that was acknowledged has taken effect, and the flood's memory has been released. */
    private void awaitDrained(Cluster cluster, String name, Floods.Running flood) {
        await(
                cluster,
                "every request of " + name + " has an outcome",
                () -> total(flood.sources(), Traffic.Outcomes::pending) == 0);
        long acknowledged = total(flood.sources(), Traffic.Outcomes::acknowledged);
        long unknown = total(flood.sources(), Traffic.Outcomes::unknown);
        AtomicLong effects = new AtomicLong();
        softly.check(() -> await(cluster, "the acknowledged requests of " + name + " have taken effect", () -> {
            effects.set(flood.effects().getAsLong());
            return effects.get() >= acknowledged;
        }));
        softly.assertThat(effects.get()).as("effects of %s", name).isBetween(acknowledged, acknowledged + unknown);
        flood.cleanUp().run();
        await(
                cluster,
                "the memory of " + name + " is released",
                () -> cluster.nodes().stream().allMatch(member -> member.call(FloodIT::bytesInUse) <= MAX_IDLE_BYTES));
    }

    /** Starts a {@link Bystander} on each node, and last a client that probes the readiness of all nodes. */
    private static List<Traffic> startBystanders(Cluster cluster, String quietId) {
        List<Traffic> bystanders = new ArrayList<>();
        List<URI> addresses = new ArrayList<>();
        for (ClusterNode member : cluster.nodes()) {
            bystanders.add(member.remote(Traffic.class, node -> new Bystander(node, quietId)));
            addresses.add(member.call(Node::webAddress).resolve("/ready"));
        }
        HttpClient client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        bystanders.add(Flooder.start(1, number -> {
            Thread.sleep(HEALTH_INTERVAL.toMillis());
            URI address = addresses.get((int) (number % addresses.size()));
            HttpResponse<String> response = client.send(
                    HttpRequest.newBuilder(address).timeout(HEALTH_TIMEOUT).build(),
                    HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() != 200) {
                throw new IllegalStateException(address + " returned " + response.statusCode() + " " + response.body());
            }
            return Flooder.ACKNOWLEDGED;
        }));
        return bystanders;
    }

    /** Waits for a condition, but fails at once if a node exits. */
    private static void await(Cluster cluster, String description, BooleanSupplier condition) {
        cluster.await(description, PATIENCE, () -> !allAlive(cluster) || condition.getAsBoolean());
        assertThat(cluster.living()).as("nodes that run when %s", description).isEqualTo(cluster.nodes());
    }

    private static boolean allAlive(Cluster cluster) {
        return cluster.nodes().stream().allMatch(ClusterNode::isAlive);
    }

    /** Leaves out live updates, because topics retain their messages for a minute. */
    private static long bytesInUse(Node node) {
        MemoryBudget budget = MemoryBudget.of(node.system());
        return budget.usedBytes() - budget.usedBytes(MemoryUse.LIVE_UPDATES);
    }

    private static void setBrakes(Cluster cluster, boolean on) {
        cluster.living().forEach(member -> member.run(node -> Brake.set(on)));
    }

    private static void stop(List<Traffic> sources) {
        sources.forEach(Traffic::stop);
    }

    private static long total(List<Traffic> sources, ToLongFunction<Traffic.Outcomes> count) {
        return sources.stream().map(Traffic::outcomes).mapToLong(count).sum();
    }
}
