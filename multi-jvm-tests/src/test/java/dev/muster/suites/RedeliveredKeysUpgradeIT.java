package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Archived keys through a rollback to the previous release, which knows nothing of archives, and a second upgrade. */
@Tag("slow")
class RedeliveredKeysUpgradeIT {
    private static final int KEPT_WITH_DATA = 10;
    private static final int KEYS = 50;

    static final class Till extends DurableEntity<Till, Long> {
        record Add() implements Request<Till, Long> {}

        record Erase() implements Request<Till, Void> {}

        Till() {
            super(0L);
            on(Till.Add.class, add -> save(state() + 1).thenReply(count -> count));
            on(Till.Erase.class, erase -> forget().thenDone());
        }
    }

    static final class Book extends EventSourcedEntity<Book, Long, Book.Added> {
        record Add() implements Request<Book, Long> {}

        record Erase() implements Request<Book, Void> {}

        record Added() {}

        Book() {
            super(0L);
            on(Book.Add.class, add -> persist(new Added()).thenReply(count -> count));
            on(Book.Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected Long apply(Long count, Added event) {
            return count + 1;
        }
    }

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.settings(Map.of("muster.once.most", KEPT_WITH_DATA))
                    .entity(Till.class, Till::new)
                    .entity(Book.class, Book::new);
        }
    }

    @BeforeAll
    static void unpack() throws IOException, InterruptedException {
        FormerMuster.unpack(FormerMuster.PREVIOUS);
    }

    @Test
    @ClusterTest(nodes = 1, setup = Setup.class)
    void the_previous_release_keeps_the_newest_replies_and_its_erasure_ends_all_keys(Cluster cluster) {
        ClusterNode only = cluster.node("n1");
        for (int key = 1; key <= KEYS; key++) {
            add(only, "kept", key);
            add(only, "erased", key);
        }

        UpgradeInFlightIT.replace(cluster, only, Release.of(Path.of(FormerMuster.PREVIOUS)));
        long oldestKept = KEYS - KEPT_WITH_DATA + 1;
        assertThat(add(only, "kept", oldestKept)).containsOnly(oldestKept);
        only.run(node -> {
            node.entity(Till.class, "erased").await(new Till.Erase());
            node.entity(Book.class, "erased").await(new Book.Erase());
        });

        UpgradeInFlightIT.replace(cluster, only, Release.present());
        assertThat(add(only, "kept", 5)).containsOnly(5L);
        assertThat(add(only, "erased", 5)).containsOnly(1L);
    }

    private static List<Long> add(ClusterNode caller, String id, long key) {
        return caller.call(node -> List.of(
                node.entity(Till.class, id).once("key-" + key).await(new Till.Add()),
                node.entity(Book.class, id).once("key-" + key).await(new Book.Add())));
    }
}
