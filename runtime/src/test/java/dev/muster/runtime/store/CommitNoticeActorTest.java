package dev.muster.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.persistence.store.CommitNotices;
import dev.muster.runtime.Node;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("real-time")
class CommitNoticeActorTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    private Path data;

    static final class Door extends EventSourcedEntity<Door, Long, Door.Opened> {
        record Opened() {}

        record Open() implements Request<Door, Void> {}

        Door() {
            super(0L);
            on(Open.class, open -> persist(new Opened()).thenDone());
        }

        @Override
        protected Long apply(Long openings, Opened opened) {
            return openings + 1;
        }
    }

    @Test
    void a_commit_in_a_quiet_cluster_notifies_every_member() {
        try (Node first = node().start();
                Node second = node().seeds(first.self().node().address()).start()) {
            Set<Node> notified = ConcurrentHashMap.newKeySet();
            for (Node node : new Node[] {first, second}) {
                CommitNotices notices = CommitNotices.of(node.system());
                await().atMost(PATIENCE).until(() -> notices.pollInterval().equals(Duration.ofSeconds(1)));
                notices.addListener(() -> notified.add(node));
            }

            var unused = first.entity(Door.class, "front").ask(new Door.Open(), PATIENCE);

            await().atMost(PATIENCE).untilAsserted(() -> assertThat(notified).hasSize(2));
        }
    }

    private Node.Builder node() {
        return Node.named("doors")
                .host("127.0.0.1")
                .port(0)
                .data(data)
                .shards(8)
                .entity(Door.class, Door::new);
    }
}
