package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.EventOffset;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Workflow;
import dev.muster.suites.Guestbook.Tour;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Request contexts beside the previous release of Muster, and after going back to a release that has none. */
@Tag("slow")
class RequestContextUpgradeIT {
    private static final List<String> IDS =
            IntStream.range(0, 24).mapToObj(index -> "book-" + index).toList();

    /** The larger tour has a patch log. */
    private static final List<Integer> TOURS = List.of(2, 20);

    @BeforeAll
    static void unpack() throws IOException, InterruptedException {
        FormerMuster.unpack(FormerMuster.WITH_SCHEDULES);
        FormerMuster.unpack(FormerMuster.PREVIOUS);
    }

    @Test
    @ClusterTest(
            nodes = 2,
            setup = Guestbook.Setup.class,
            release = FormerMuster.PREVIOUS,
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    void both_releases_keep_the_contexts_of_each_other(Cluster cluster) {
        cluster.awaitAllUp();
        ClusterNode upgraded = cluster.node("n2");
        UpgradeInFlightIT.replace(cluster, upgraded, Release.present());

        for (ClusterNode caller : cluster.nodes()) {
            String key = caller.name();
            caller.run(node -> IDS.forEach(id -> {
                EntityRef<Guestbook> book = RequestUsers.as("ann", node.entity(Guestbook.class, id));
                book.await(new Guestbook.Sign("ask"));
                book.once(key).await(new Guestbook.Sign("once"));
            }));
        }

        assertThat(read(upgraded, IDS)).hasSize(4 * IDS.size()).containsOnly("ask:ann", "once:ann");
    }

    @Test
    @ClusterTest(nodes = 1, setup = Guestbook.Setup.class, release = FormerMuster.WITH_SCHEDULES)
    void a_release_without_contexts_opens_what_was_stored_with_contexts(Cluster cluster) {
        cluster.awaitAllUp();
        ClusterNode only = cluster.node("n1");
        UpgradeInFlightIT.replace(cluster, only, Release.present());
        only.run(node -> {
            RequestUsers.as("ann", node.entity(Guestbook.class, "events")).await(new Guestbook.Sign("event"));
            RequestUsers.as("ann", node.entity(Guestbook.class, "host")).await(new Guestbook.Invite("guest"));
            RequestUsers.as("ann", node.entity(Guestbook.class, "alarm")).await(new Guestbook.Remind());
            TOURS.forEach(guests ->
                    RequestUsers.as("ann", node.entity(Tour.class, "" + guests)).await(Workflow.start(guests)));
        });
        cluster.await(
                "only the last guests are missing",
                Cluster.PATIENCE,
                () -> read(only, List.of("tour-of-2", "tour-of-20")).size() == 20);

        UpgradeInFlightIT.replace(cluster, only, Release.of(Path.of(FormerMuster.WITH_SCHEDULES)));
        only.run(node -> Gate.open());

        List<String> waiting = List.of("guest", "alarm", "last-of-2", "last-of-20");
        cluster.await(
                "the stored work is done",
                Cluster.PATIENCE,
                () -> read(only, waiting).size() >= waiting.size());
        assertThat(read(only, waiting))
                .containsExactly(
                        "message:unsupported", "reminder:unsupported", "guest:unsupported", "guest:unsupported");
        assertThat(read(only, List.of("events", "host"))).containsExactly("event:ann", "invited:ann", "snapshot:ann");
        assertThat(only.<List<String>>call(node -> TOURS.stream()
                        .map(guests -> node.entity(Tour.class, "" + guests)
                                .await(Workflow.<Tour, Integer>end())
                                .phase()
                                .name())
                        .toList()))
                .containsExactly("DONE", "DONE");
        assertThat(only.<List<String>>call(node -> new ArrayList<>(node.eventsOf(Guestbook.class)
                        .after(EventOffset.START)
                        .filter(stored -> !stored.isGap())
                        .map(stored -> stored.event().line())
                        .filter(line -> line.endsWith(":ann"))
                        .take(23)
                        .runWith(Sink.seq(), node.system())
                        .toCompletableFuture()
                        .join())))
                .containsOnly("event:ann", "invited:ann", "snapshot:ann", "guest:ann");
    }

    private static List<String> read(ClusterNode reader, List<String> ids) {
        return reader.call(node -> ids.stream()
                .flatMap(id -> node.entity(Guestbook.class, id).await(new Guestbook.Read()).stream())
                .toList());
    }
}
