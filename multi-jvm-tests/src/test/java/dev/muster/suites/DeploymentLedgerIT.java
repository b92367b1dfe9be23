package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.suites.RequestLedger.Fact;
import dev.muster.suites.RequestLedger.Line;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Under load that never pauses, each request takes effect exactly once, or its caller gets a truthful failure. */
@Tag("extended")
class DeploymentLedgerIT extends PostgresqlFixture {
    private static final int SOME_REQUESTS = 100;

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.shards(16).entity(Register.class, Register::new).entity(Clerk.class, Clerk::new);
        }
    }

    @Test
    @ClusterTest(
            nodes = 2,
            setup = Setup.class,
            release = "src/test/releases/register-1",
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT, "-Dmuster.downing.local.lease=10s"})
    void nothing_is_lost_in_a_release_a_scale_down_a_database_restart_and_a_full_stop(Cluster cluster)
            throws IOException {
        Files.createFile(ledger(cluster));
        load(cluster, cluster.nodes());

        load(cluster, List.of(cluster.start(Release.present())));
        cluster.node("n1").stop();
        load(cluster, List.of(cluster.start(Release.present())));
        cluster.node("n2").stop();
        awaitMore(cluster, Fact.ACCEPTED);

        primary.stop();
        awaitMore(cluster, Fact.SENT);
        primary.restart();

        load(cluster, List.of(cluster.start(Release.present())));
        stopTogether(cluster.nodes("n3", "n4"));
        load(cluster, List.of(cluster.start(Release.present())));
        cluster.awaitOnAll(
                "both nodes host registers",
                node -> node.shards(Register.class).stream().anyMatch(shard -> shard.entities() > 0));
        stopTogether(cluster.living());

        requireBalancedLedger(cluster);
    }

    private static void requireBalancedLedger(Cluster cluster) {
        ClusterNode auditor = cluster.node("n1");
        auditor.restart(Release.present());
        cluster.awaitAllUp();
        List<String> entered = auditor.call(node -> IntStream.range(0, ShopLoad.REGISTERS)
                .boxed()
                .flatMap(id -> node.entity(Register.class, id.toString()).await(new Register.Read()).ids().stream())
                .toList());
        List<Line> lines = RequestLedger.read(ledger(cluster));
        cluster.note(lines.stream()
                .collect(Collectors.groupingBy(Line::fact, Collectors.counting()))
                .toString());

        assertThat(entered).doesNotHaveDuplicates().doesNotContainAnyElementsOf(ids(lines, Fact.REFUSED));
        assertThat(ids(lines, Fact.CHARGED)).isNotEmpty().doesNotHaveDuplicates();
        Set<String> missing = new TreeSet<>(ids(lines, Fact.ACCEPTED));
        missing.addAll(ids(lines, Fact.CHARGED));
        entered.forEach(missing::remove);
        assertThat(missing).as("accepted requests without an effect").isEmpty();
    }

    private static List<String> ids(List<Line> lines, Fact fact) {
        return lines.stream().filter(line -> line.fact() == fact).map(Line::id).toList();
    }

    private static void load(Cluster cluster, List<ClusterNode> started) {
        String file = ledger(cluster).toString();
        started.forEach(member -> member.run(node -> RequestLedger.open(Path.of(file))));
        cluster.awaitAllUp();
        started.forEach(member -> member.run(ShopLoad::start));

        awaitMore(cluster, Fact.ACCEPTED);
    }

    private static void awaitMore(Cluster cluster, Fact fact) {
        IntSupplier count = () -> ids(RequestLedger.read(ledger(cluster)), fact).size();
        int target = count.getAsInt() + SOME_REQUESTS;
        cluster.await("more requests are " + fact, Cluster.PATIENCE, () -> count.getAsInt() >= target);
    }

    private static void stopTogether(List<ClusterNode> nodes) {
        nodes.stream()
                .map(node -> CompletableFuture.runAsync(node::stop, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private static Path ledger(Cluster cluster) {
        return cluster.folder().resolve("ledger").toAbsolutePath();
    }
}
