package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.muster.runtime.Node;
import dev.muster.testkit.process.RemoteCallException;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@ClusterTest(nodes = 2, entities = Bill.class, setup = ReleaseIT.FewShards.class, release = "src/test/releases/1")
@Tag("extended")
class ReleaseIT {
    private static final int TABLES = 32;
    /** Long enough for a busy machine. */
    private static final Duration PATIENTLY = Duration.ofSeconds(60);

    /** Uses few shards, so that all are allocated and a joining node gets some. */
    static final class FewShards implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.shards(8);
        }
    }

    @Test
    void two_releases_of_an_entity_answer_in_one_cluster(Cluster cluster) {
        ClusterNode first = cluster.node("n1");
        ClusterNode second = cluster.node("n2");
        first.run(node -> answers(node, new Bill.Order(10)));
        assertThat(totals(first)).containsExactly(20);

        second.stop();
        second.restart(Release.present());

        cluster.await(
                "both prices are seen", Cluster.PATIENCE, () -> totals(first).equals(Set.of(20, 30)));
        assertThat(second.<String>call(node -> Bill.currency())).isEqualTo("crowns");
        RemoteCallException unknown =
                catchThrowableOfType(RemoteCallException.class, () -> first.<String>call(node -> Bill.currency()));
        assertThat(unknown.remoteType()).isEqualTo(NoSuchMethodError.class.getName());

        first.stop();
        first.restart(Release.present());

        assertThat(totals(second)).containsExactly(30);
    }

    private static Set<Integer> totals(ClusterNode asked) {
        return asked.call(node -> answers(node, new Bill.Total()));
    }

    /** Sends the command to every table and returns the distinct replies. Runs in a node's JVM. */
    private static Set<Integer> answers(Node node, Bill.Command<Integer> command) {
        return IntStream.range(0, TABLES)
                .mapToObj(i -> node.entity(Bill.class, "table-" + i).ask(command, PATIENTLY))
                .toList()
                .stream()
                .map(answer -> answer.toCompletableFuture().join())
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
