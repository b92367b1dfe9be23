package dev.muster.suites;

import static dev.muster.suites.OutsideTransfers.TOTAL;
import static dev.muster.suites.OutsideTransfers.WALLETS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.client.MusterClient;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.Node;
import dev.muster.suites.OutsideTransfers.Plan;
import dev.muster.suites.ReplyTrap.Route;
import dev.muster.suites.ReplyTrap.Trapped;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import dev.muster.testkit.network.LoopbackPorts;
import java.io.IOException;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a JVM outside the cluster moves money exactly once through the Java client, while nodes are killed and a
 * release with a new version of the request rolls out. Every kill hits a transfer that is committed but not answered;
 * see {@link ReplyTrap}.
 */
@Tag("slow")
@ClusterTest(
        nodes = 3,
        setup = OutsideTransfersIT.Setup.class,
        release = "src/test/releases/wallet-1",
        jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
class OutsideTransfersIT {
    private static final int BURST = 1200;
    private static final int PROGRESS_STEP = 500;
    private static final String WATCHED = "w0";

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.entity(Wallet.class, Wallet::new)
                    .api(
                            apiPortOf(name),
                            api -> api.expose(Wallet.class, Wallet.Send.class)
                                    .exposeQueries(Wallet.class, Wallet.GetBalance.class)
                                    .checkWatches(call -> true)
                                    .authorize(call -> {
                                        if (call.request() instanceof Wallet.Send send) {
                                            ReplyTrap.onReceived(send.transfer());
                                        }
                                        return true;
                                    }));
        }

        /** Keeps the port in a file, because the client needs the same URL after a restart. */
        private static int apiPortOf(String name) {
            Path file = portFile(ProcessHandle.current().parent().orElseThrow(), name);
            try {
                if (!Files.exists(file)) {
                    Files.writeString(file, Integer.toString(new LoopbackPorts().next()));
                }
                return Integer.parseInt(Files.readString(file));
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }

        static Path portFile(ProcessHandle test, String name) {
            return Path.of("target", "api-port-" + test.pid() + "-" + name);
        }
    }

    private record StoredLeg(int transfer, String wallet, long cents, long position) implements Serializable {}

    private final List<Integer> inFlightAtKills = new ArrayList<>();

    @AfterEach
    void deletePortFiles() throws IOException {
        for (String name : List.of("n1", "n2", "n3")) {
            Files.deleteIfExists(Setup.portFile(ProcessHandle.current(), name));
        }
    }

    @Test
    void each_of_ten_thousand_transfers_takes_effect_once_across_kills_and_a_rollout(Cluster cluster) {
        cluster.awaitAllUp();
        long startNanos = System.nanoTime();
        String[] urls = cluster.nodes().stream()
                .map(member -> member.<String>call(node -> node.apiAddress().toString()))
                .toArray(String[]::new);
        try (MusterClient client = MusterClient.builder().urls(urls).build();
                OutsideTransfers transfers = new OutsideTransfers(client)) {
            List<Wallet.Balance> watched = new CopyOnWriteArrayList<>();
            CompletableFuture<Void> watch = client.entity(Wallet.class, WATCHED)
                    .watch(new Wallet.GetBalance())
                    .forEach(watched::add);

            killAndRollOut(cluster, transfers);
            awaitCompleted(cluster, transfers, transfers.burst(TOTAL));

            assertThat(transfers.failures()).isEmpty();
            List<StoredLeg> legs = readLegsOnceSettled(cluster, client);
            assertEachTransferRanOnce(legs, transfers.replies());
            for (int i = 0; i < WALLETS; i++) {
                assertThat(balanceOf(client, "w" + i)).as("w" + i).isEqualTo(expectedBalanceOf("w" + i));
            }
            Wallet.Balance last = expectedBalanceOf(WATCHED);
            cluster.await(
                    "the watch has the final balance",
                    Cluster.PATIENCE,
                    () -> watch.isDone() || watched.contains(last));
            assertThat(watch).isNotDone();
            assertThat(watched).endsWith(last).isSortedAccordingTo(Comparator.comparingLong(Wallet.Balance::legs));
            System.out.println(
                    "outside transfers: " + transfers.replies().size() + " replies, " + legs.size() + " stored legs, "
                            + inFlightAtKills + " in flight at the kills, " + watched.size() + " watched values, "
                            + (System.nanoTime() - startNanos) / 1_000_000_000 + " s");
        }
    }

    /** The client uses all three nodes in turn, so every kill also breaks some of its connections. */
    private void killAndRollOut(Cluster cluster, OutsideTransfers transfers) {
        ClusterNode first = cluster.node("n1");
        ClusterNode second = cluster.node("n2");
        ClusterNode third = cluster.node("n3");
        awaitCompleted(cluster, transfers, transfers.burst(BURST));

        kill(cluster, transfers, first, Route.OTHER_NODE);
        first.restart(Release.present());
        cluster.awaitAllUp();

        // Requests of the old version must not wait for the rollout, whichever release receives or handles them.
        int burstEnd = transfers.burst(BURST);
        second.stop();
        awaitCompleted(cluster, transfers, burstEnd);
        second.restart(Release.present());
        cluster.awaitAllUp();

        // The old release has stored the trapped reply, and the new release receives and answers the retry.
        kill(cluster, transfers, third, Route.THIS_NODE);
        third.restart(Release.present());
        cluster.awaitAllUp();

        transfers.upgradeHalfOfTheCallers();
        kill(cluster, transfers, second, Route.THIS_NODE);
        second.restart();
        cluster.awaitAllUp();
    }

    /** Kills a node during a burst, and waits until the other nodes have completed that burst. */
    private void kill(Cluster cluster, OutsideTransfers transfers, ClusterNode victim, Route route) {
        long armedNanos = System.nanoTime();
        victim.run(node -> ReplyTrap.arm(route));
        int burstEnd = transfers.burst(BURST);
        int trapped = cluster.awaitEvent(
                        "a committed transfer is trapped on " + victim,
                        Cluster.PATIENCE,
                        event -> event.is(Trapped.class) && event.nanos() - armedNanos > 0)
                .as(Trapped.class)
                .orElseThrow()
                .transfer();
        assertThat(transfers.replies()).doesNotContainKey(trapped);
        inFlightAtKills.add(transfers.inFlight());

        victim.kill();

        awaitCompleted(cluster, transfers, burstEnd);
        cluster.await(
                "the trapped transfer has its reply",
                Cluster.PATIENCE,
                () -> transfers.replies().containsKey(trapped));
        assertThat(cluster.living()).anyMatch(survivor -> survivor.call(node -> ReplyTrap.hasReceived(trapped)));
        cluster.awaitAllUp();
    }

    /** Waits in steps, so that a slow machine does not fail the test as long as the transfers make progress. */
    private static void awaitCompleted(Cluster cluster, OutsideTransfers transfers, int count) {
        while (transfers.completed() < count) {
            int next = Math.min(count, transfers.completed() + PROGRESS_STEP);
            cluster.await(
                    next + " transfers have completed",
                    Cluster.PATIENCE,
                    () -> transfers.completed() >= next || !transfers.failures().isEmpty());
            assertThat(transfers.failures()).isEmpty();
        }
    }

    /** Reads as many events as the wallets have applied, so that duplicates are included. */
    private static List<StoredLeg> readLegsOnceSettled(Cluster cluster, MusterClient client) {
        cluster.await("all credits have arrived", Cluster.PATIENCE, () -> countLegs(client) >= 2 * TOTAL);
        cluster.awaitOnAll(
                "all outboxes are empty", node -> node.unanswered(Wallet.class).isEmpty());
        long count = countLegs(client);
        return cluster.node("n1").call(node -> readLegs(node, count), Cluster.PATIENCE);
    }

    /** Numbers the legs of each wallet itself, because sequence numbers also count the entries of the outbox. */
    private static List<StoredLeg> readLegs(Node node, long count) {
        Map<String, Long> positions = new HashMap<>();
        List<StoredLeg> legs = new ArrayList<>();
        node.eventsOf(Wallet.class)
                .after(EventOffset.START)
                .take(count)
                .runWith(Sink.seq(), node.system())
                .toCompletableFuture()
                .join()
                .forEach(stored -> legs.add(new StoredLeg(
                        stored.event().transfer(),
                        stored.entityId(),
                        stored.event().cents(),
                        positions.merge(stored.entityId(), 1L, Long::sum))));
        return legs;
    }

    private static void assertEachTransferRanOnce(List<StoredLeg> legs, Map<Integer, Long> replies) {
        Map<Integer, List<StoredLeg>> byTransfer = legs.stream()
                .sorted(Comparator.comparingLong(StoredLeg::cents))
                .collect(Collectors.groupingBy(StoredLeg::transfer));
        for (int transfer = 0; transfer < TOTAL; transfer++) {
            Plan plan = Plan.of(transfer);
            List<StoredLeg> found = byTransfer.getOrDefault(transfer, List.of());
            assertThat(found).as("the legs of transfer %d", transfer).hasSize(2);
            assertThat(found)
                    .containsExactly(
                            new StoredLeg(transfer, plan.from(), -plan.cents(), replies.get(transfer)),
                            new StoredLeg(
                                    transfer,
                                    plan.to(),
                                    plan.cents(),
                                    found.get(1).position()));
        }
        assertThat(legs).hasSize(2 * TOTAL);
    }

    private static long countLegs(MusterClient client) {
        return IntStream.range(0, WALLETS)
                .mapToLong(i -> balanceOf(client, "w" + i).legs())
                .sum();
    }

    private static Wallet.Balance balanceOf(MusterClient client, String wallet) {
        return client.entity(Wallet.class, wallet)
                .ask(new Wallet.GetBalance(), Cluster.PATIENCE)
                .toCompletableFuture()
                .join();
    }

    private static Wallet.Balance expectedBalanceOf(String wallet) {
        long cents = 0;
        long legs = 0;
        for (int transfer = 0; transfer < TOTAL; transfer++) {
            Plan plan = Plan.of(transfer);
            if (plan.from().equals(wallet)) {
                cents -= plan.cents();
                legs++;
            }
            if (plan.to().equals(wallet)) {
                cents += plan.cents();
                legs++;
            }
        }
        return new Wallet.Balance(cents, legs);
    }
}
