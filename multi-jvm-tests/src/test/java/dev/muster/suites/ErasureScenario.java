package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.EventOffset;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Remember;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.NodeSetup;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.stream.javadsl.Sink;

/** Erases an entity and checks what remains in the store. As a setup, it registers that entity. */
final class ErasureScenario implements NodeSetup {
    @Override
    public void prepare(String name, Node.Builder node) {
        node.entity(
                Diary.class,
                Diary::new,
                EntitySettings.defaults()
                        .withAskTimeout(LedgerRequests.PATIENTLY)
                        .withSnapshotEvery(3)
                        .withRemember(Remember.ENTITIES));
    }

    /**
     * Runs the scenario on the node {@code n1}.
     *
     * @param rows returns each row of the table {@code event} or {@code snapshot} as its persistence id followed by its
     *     payload
     */
    static void run(Cluster cluster, Function<String, List<String>> rows) {
        ClusterNode node = cluster.node("n1");
        assertThat(write(node, 7, "secret")).isEqualTo(7);
        cluster.await(
                "there is a snapshot",
                Cluster.PATIENCE,
                () -> rows.apply("snapshot").stream().anyMatch(row -> row.startsWith("Diary|ann")));

        node.run(member -> member.entity(Diary.class, "ann").await(new Diary.Burn()));

        assertThat(rows.apply("snapshot")).noneMatch(row -> row.startsWith("Diary"));
        assertThat(rows.apply("event")).noneMatch(row -> row.contains("secret"));
        assertThat(write(node, 2, "new")).isEqualTo(2);
        node.stop();
        node.restart();
        assertThat(write(node, 1, "newer")).isEqualTo(3);
        assertThat(node.<List<String>>call(ErasureScenario::pages)).containsExactly("new", "new", "newer");
    }

    private static long write(ClusterNode node, int pages, String text) {
        return node.call(member -> {
            EntityRef<Diary> ann = member.entity(Diary.class, "ann");
            long count = 0;
            for (int page = 0; page < pages; page++) {
                count = ann.await(new Diary.Write(text));
            }
            return count;
        });
    }

    /** Returns the first three pages that a new reader of the event log sees. */
    private static List<String> pages(Node node) throws Exception {
        return new ArrayList<>(node.eventsOf(Diary.class)
                .after(EventOffset.START)
                .filter(event -> !event.isGap())
                .map(event -> event.event().page())
                .take(3)
                .runWith(Sink.seq(), node.system())
                .toCompletableFuture()
                .get(LedgerRequests.PATIENTLY.toSeconds(), TimeUnit.SECONDS));
    }
}
