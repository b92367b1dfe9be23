package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.EntityRef;
import dev.muster.sharding.RequestContext;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Request contexts beside the previous release of Muster. */
@Tag("slow")
class RequestContextUpgradeIT {
    private static final List<String> IDS =
            IntStream.range(0, 24).mapToObj(index -> "book-" + index).toList();

    @BeforeAll
    static void unpack() throws IOException, InterruptedException {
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
                EntityRef<Guestbook> book =
                        node.entity(Guestbook.class, id).withContext(RequestContext.of(Guestbook.USER, "ann"));
                book.await(new Guestbook.Sign("ask"));
                book.once(key).await(new Guestbook.Sign("once"));
            }));
        }

        assertThat(read(upgraded, IDS)).hasSize(4 * IDS.size()).containsOnly("ask:ann", "once:ann");
    }

    private static List<String> read(ClusterNode reader, List<String> ids) {
        return reader.call(node -> ids.stream()
                .flatMap(id -> node.entity(Guestbook.class, id).await(new Guestbook.Read()).stream())
                .toList());
    }
}
