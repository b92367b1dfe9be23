package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Forces two nodes to own the same entity, to test the journal fence as the last line of defense. */
@Tag("smoke")
@ClusterTest(nodes = 2, entities = Counter.class)
@Tag("extended")
class TwoOwnersIT {
    private static final String ID = "contested";
    private static final int COMMANDS = 1000;
    private static final Duration LONGEST = Duration.ofMinutes(2);

    @Test
    void two_owners_store_acknowledged_writes_once_and_report_the_rest_as_failed(Cluster cluster) {
        requireOneOwnerAtATime(cluster);
    }

    /**
     * Sends commands from both owners, and asserts that the stored events match the outcomes that each owner reported.
     */
    static void requireOneOwnerAtATime(Cluster cluster) {
        cluster.nodes().forEach(node -> node.run(CompetingOwner::start));

        CompletableFuture<CompetingOwner.Score> running = scoreOf(cluster.node("n1"));
        CompetingOwner.Score second = scoreOf(cluster.node("n2")).join();
        CompetingOwner.Score first = running.join();

        List<Ledger.Line> lines = cluster.node("n1").call(node -> CompetingOwner.recoverLines(node, ID));
        cluster.note("n1 " + sizes(first) + ", n2 " + sizes(second));
        requireStored("n1", first, lines);
        requireStored("n2", second, lines);
        int stored = lines.size();
        List<Long> numbers = cluster.node("n1").call(node -> CompetingOwner.sequenceNumbers(stored));
        assertThat(numbers)
                .containsExactlyElementsOf(
                        LongStream.rangeClosed(1, stored).boxed().toList());
        cluster.nodes().forEach(node -> node.run(CompetingOwner::stop));
    }

    private static CompletableFuture<CompetingOwner.Score> scoreOf(ClusterNode node) {
        String name = node.name();
        return CompletableFuture.supplyAsync(
                () -> node.call(member -> CompetingOwner.command(ID, name, COMMANDS), LONGEST));
    }

    private static void requireStored(String sender, CompetingOwner.Score score, List<Ledger.Line> lines) {
        List<Long> stored = new ArrayList<>();
        lines.stream().filter(line -> line.sender().equals(sender)).forEach(line -> stored.add(line.sequence()));
        Set<Long> refused = new HashSet<>(score.fenced());

        assertThat(stored)
                .as("lines of %s, each once and in order", sender)
                .isSorted()
                .doesNotHaveDuplicates();
        assertThat(stored).as("what %s was acknowledged", sender).containsAll(score.stored());
        assertThat(stored).as("what %s was refused", sender).noneMatch(refused::contains);
        assertThat(refused).as("the commands that %s lost to the other", sender).isNotEmpty();
    }

    private static String sizes(CompetingOwner.Score score) {
        return "stored " + score.stored().size() + ", fenced " + score.fenced().size() + ", otherwise refused "
                + score.others().size();
    }
}
