package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.ConnectionType;
import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.Links;
import dev.muster.faults.NetworkMode;
import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.runtime.TlsSettings;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.FaultInForce;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.PlanRun;
import dev.muster.testkit.history.History;
import dev.muster.testkit.pekko.ArteryConnections;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs three nodes as in production, with PostgreSQL, TLS and the {@code lan} profile, under a load that never pauses,
 * while connections fail and nodes come and go. After each fault, every service must recover in time, nothing may be
 * lost between living nodes, and no node may have ended by itself.
 *
 * <p>{@code -Dcluster.seed} determines the faults, and {@code -Dsoak.minutes} sets the duration, which is five minutes
 * by default. The history has room for about 90 minutes. The test needs nftables, because its outages drop packets, so
 * that the kernel's TCP backs off as on a real network.
 */
@Tag("chaos")
@ClusterTest(
        nodes = 3,
        entities = {Ledger.class, Counter.class, Tape.class, SteadyTopics.Announcer.class},
        setup = ConnectionSoakIT.Setup.class,
        network = NetworkMode.NFTABLES,
        faults = {
            FaultKind.RESET,
            FaultKind.DEAD_CONNECTION,
            FaultKind.PROXY_RESTART,
            FaultKind.CUT,
            FaultKind.PARTITION
        })
class ConnectionSoakIT extends PostgresqlFixture {
    private static final Duration DURATION = Duration.ofMinutes(Long.getLong("soak.minutes", 5));

    /** The time from the end of a fault until every service works again on every node. */
    private static final Duration RECOVERY = Duration.ofSeconds(10);

    /** The time from a kill or a cut until the majority has removed the node. */
    private static final Duration REMOVAL = Duration.ofSeconds(20);

    /** Five seconds less than give-up-after. */
    private static final int MAX_OUTAGE_MILLIS = 15_000;

    /** Less than stable-after, so the majority has no reason to down a node that is cut off for this long. */
    private static final int MAX_HICCUP_MILLIS = 1_500;

    private static final Duration LEDGER_PAUSE = Duration.ofMillis(500);
    private static final Path FILES = Path.of("target", "connection-soak");
    private static final Path KEY_STORE = FILES.resolve("node.p12");
    private static final String PASSWORD = "test-only";

    private enum Episode {
        RESET,
        DEAD_CONNECTION,
        PROXY_RESTART,
        BRIEF_ISOLATION,
        TOTAL_OUTAGE,
        LONG_ISOLATION,
        KILL,
        JOIN,
        ROLLING_RESTART
    }

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new ActivationTracker().prepare(name, node);
            // As on separate hosts, the nodes cannot prove an exit through each other's file locks.
            String lockDirectory = FILES.resolve(name).toAbsolutePath().toString();
            node.profile(Profile.LAN)
                    .tls(new TlsSettings(KEY_STORE, KEY_STORE, () -> PASSWORD))
                    .coordination()
                    .topics()
                    .settings(Map.of("muster.downing.lock-directory", lockDirectory));
        }
    }

    private Cluster cluster;
    private Random random;
    private SteadyLoad load;
    private Load ledgers;
    private long beginNanos;

    @BeforeAll
    void createCertificate() throws IOException, InterruptedException {
        Files.createDirectories(FILES);
        Files.deleteIfExists(KEY_STORE);
        String keytool =
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
        ProcessBuilder command = new ProcessBuilder(keytool, "-genkeypair", "-keyalg", "EC", "-dname", "CN=node");
        command.command().addAll(List.of("-keystore", KEY_STORE.toString(), "-storepass", PASSWORD));
        Path log = FILES.resolve("keytool.log");
        assertThat(command.redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start()
                        .waitFor())
                .as("the exit code of keytool; see %s", log)
                .isZero();
    }

    @Test
    void every_service_recovers_from_each_fault_while_the_load_continues(Cluster testCluster, History history) {
        cluster = testCluster;
        random = new Random(cluster.seed());
        load = new SteadyLoad(cluster);
        cluster.awaitAllUp();
        cluster.nodes().forEach(load::startOn);
        try (Load clients = Load.beginSlowly(history, load.members(), LEDGER_PAUSE)) {
            ledgers = clients;
            load.awaitRecovery(Cluster.PATIENCE);
            load.requireNothingLost();
            beginNanos = System.nanoTime();
            List<Episode> remaining = new ArrayList<>();
            while (System.nanoTime() - beginNanos < DURATION.toNanos()) {
                if (remaining.isEmpty()) {
                    remaining.addAll(List.of(Episode.values()));
                    Collections.shuffle(remaining, random);
                }
                run(remaining.remove(0));
                cluster.during(
                        "no node ends",
                        drawMillis(500, 3_000),
                        () -> load.findEndedMembers().isEmpty());
            }
            requireRecovery();
            report(clients.toString());
        }
        Audit.requireValid(cluster, load.members().get(0), history);
    }

    private void run(Episode episode) {
        List<ClusterNode> members = new ArrayList<>(load.members());
        Collections.shuffle(members, random);
        List<String> names = members.stream().map(ClusterNode::name).toList();
        ClusterNode target = members.get(0);
        report(episode + " of " + names);
        switch (episode) {
            case RESET -> {
                cluster.run(drawResets(names, 3_000)).await();
                requireRecovery();
            }
            case DEAD_CONNECTION -> silenceConnection(target, members.get(1));
            case PROXY_RESTART -> endure(new Effect.ProxyRestart(target.name()), drawMillis(200, MAX_HICCUP_MILLIS));
            case BRIEF_ISOLATION ->
                endure(
                        new Effect.Partition(List.of(target.name()), names.subList(1, names.size())),
                        drawMillis(200, MAX_HICCUP_MILLIS));
            case TOTAL_OUTAGE ->
                endure(new Effect.OneWay(new Links(names, names)), drawMillis(1_000, MAX_OUTAGE_MILLIS));
            case LONG_ISOLATION -> failOver(target, () -> isolateUntilRemoved(target));
            case KILL -> failOver(target, target::kill);
            case JOIN -> {
                amidResets(() -> admit(cluster.start()));
                amidResets(() -> leave(target));
            }
            case ROLLING_RESTART ->
                members.forEach(member -> {
                    amidResets(() -> leave(member));
                    amidResets(() -> restart(member));
                });
        }
    }

    private void endure(Effect effect, Duration duration) {
        report(effect + " for " + duration.toMillis() + " ms");
        cluster.run(new FaultPlan(List.of(new Fault(0, effect, duration.toNanos()))))
                .await();
        requireRecovery();
    }

    /** The services may work for a while without the control connection, so this also waits for its replacement. */
    private void silenceConnection(ClusterNode from, ClusterNode to) {
        List<ConnectionType> types = List.of(ConnectionType.values());
        ConnectionType type = types.get(random.nextInt(types.size()));
        List<Integer> deadPorts = sourcePorts(from, to, type);
        report("dead-connection " + type.word() + " " + from.name() + ">" + to.name() + ", ports " + deadPorts);
        assertThat(cluster.network().deadConnection(from, to, type))
                .as("silenced connections")
                .isPositive();
        long deadlineNanos = System.nanoTime() + RECOVERY.toNanos();
        requireRecovery();
        Duration remaining = Duration.ofNanos(Math.max(1, deadlineNanos - System.nanoTime()));
        cluster.await(
                "the dead connection is replaced",
                remaining,
                () -> !deadPorts.containsAll(sourcePorts(from, to, type)));
        requireRecovery();
    }

    private static List<Integer> sourcePorts(ClusterNode from, ClusterNode to, ConnectionType type) {
        String[] peer = to.address().split(":", -1);
        return from.call(node -> ArteryConnections.sourcePorts(
                Adapter.toClassic(node.system()), type, peer[0], Integer.parseInt(peer[1])));
    }

    private void failOver(ClusterNode victim, Runnable death) {
        Set<String> tapes = load.findTapesOn(victim);
        load.abandon(victim);
        death.run();
        cluster.awaitUp(load.members(), REMOVAL);
        ledgers.use(load.members());
        awaitServices();
        load.requireNothingLostAmongSurvivors(tapes);
        amidResets(() -> restart(victim));
    }

    private void isolateUntilRemoved(ClusterNode victim) {
        FaultInForce isolation = cluster.network().isolate(victim);
        cluster.awaitUp(load.members(), REMOVAL);
        isolation.heal();
        victim.awaitTerminated(Cluster.PATIENCE);
        victim.kill();
    }

    private void leave(ClusterNode member) {
        ledgers.use(load.members().stream().filter(other -> other != member).toList());
        load.stopOn(member);
        member.stop();
    }

    private void restart(ClusterNode node) {
        node.restart();
        admit(node);
    }

    private void admit(ClusterNode node) {
        load.startOn(node);
        ledgers.use(load.members());
    }

    /** Changes the membership, and in half of the cases resets connections while shards move. */
    private void amidResets(Runnable change) {
        List<String> names = load.members().stream().map(ClusterNode::name).toList();
        PlanRun resets = cluster.run(random.nextBoolean() ? drawResets(names, 8_000) : FaultPlan.EMPTY);
        change.run();
        resets.await();
        requireRecovery();
    }

    private FaultPlan drawResets(List<String> names, int withinMillis) {
        FaultPlan plan = new FaultPlan(Stream.generate(() -> {
                    int first = random.nextInt(names.size());
                    Links pair = Links.of(names.get(first), names.get((first + 1) % names.size()));
                    Links links = random.nextInt(3) == 0 ? Links.ALL : pair;
                    return new Fault(drawMillis(0, withinMillis).toNanos(), new Effect.Reset(links), 0);
                })
                .limit(1 + random.nextInt(4))
                .toList());
        report(plan.faults().toString());
        return plan;
    }

    private Duration drawMillis(int min, int max) {
        return Duration.ofMillis(random.nextInt(min, max + 1));
    }

    private void requireRecovery() {
        awaitServices();
        load.requireNothingLost();
    }

    private void awaitServices() {
        Map<String, Duration> times = load.awaitRecovery(RECOVERY);
        cluster.awaitUp(load.members(), RECOVERY);
        StringBuilder line = new StringBuilder("recovered; last seen lagging, in ms:");
        times.forEach((service, time) -> line.append(" " + service + " " + time.toMillis() + ";"));
        report(line.toString());
    }

    /** Also prints the line, because the timeline of a long run keeps only its end. */
    private void report(String line) {
        cluster.note(line);
        System.out.printf(Locale.ROOT, "%7.1f s  %s%n", (System.nanoTime() - beginNanos) / 1e9, line);
    }
}
