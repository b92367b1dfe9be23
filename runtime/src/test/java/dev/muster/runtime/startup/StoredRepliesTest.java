package dev.muster.runtime.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A release stores a reply with an enum constant that the other release does not have. */
@SuppressWarnings("SameNameButDifferent") // each release has its own records of the same name
@Tag("real-time")
class StoredRepliesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(PATIENCE);

    private final AtomicBoolean hasReply = new AtomicBoolean();

    @TempDir
    private Path data;

    @Wire("Judge")
    static final class First extends DurableEntity<First, Integer> {
        enum Ruling {
            YES
        }

        record Decide() implements Request<First, Ruling> {}

        First() {
            super(0);
            on(Decide.class, decide -> save(state() + 1).thenReply(count -> Ruling.YES));
        }
    }

    /** Never finishes handling a reply, so its message stays pending while the receiver holds the reply. */
    @Wire("Judge")
    static final class Second extends DurableEntity<Second, Integer> {
        enum Ruling {
            YES,
            MAYBE
        }

        record Decide() implements Request<Second, Ruling> {}

        record Appeal() implements Request<Second, Void> {}

        Second(AtomicBoolean hasReply) {
            super(0);
            on(Decide.class, decide -> save(state() + 1).thenReply(count -> Ruling.MAYBE));
            on(
                    Appeal.class,
                    appeal -> save(0).thenSend(entity(Second.class, "higher"), new Decide())
                            .thenDone());
            onReply(Decide.class, (decide, ruling) -> {
                hasReply.set(true);
                throw new IllegalStateException("out of order");
            });
        }
    }

    @Test
    @Tag("slow")
    void once_does_not_store_a_reply_that_the_former_release_cannot_read() {
        first().start().close();

        try (Node node = second().settings(Map.of("muster.keep-rollback", true)).start()) {
            EntityRef<Second> judge = node.entity(Second.class, "j");
            assertThat(judge.await(new Second.Decide())).isEqualTo(Second.Ruling.MAYBE);

            assertThatThrownBy(() -> judge.once("case-1")
                            .ask(new Second.Decide(), Duration.ofSeconds(1))
                            .toCompletableFuture()
                            .join())
                    .hasCauseInstanceOf(EntityException.class);
        }

        try (Node node = first().start()) {
            assertThat(node.entity(First.class, "j").once("case-1").await(new First.Decide()))
                    .isEqualTo(First.Ruling.YES);
        }
    }

    @Test
    @Tag("slow")
    void a_release_is_refused_if_it_cannot_read_the_stored_reply_to_a_pending_message() {
        try (Node node = second().start()) {
            node.entity(Second.class, "lower").await(new Second.Appeal());
            await().atMost(PATIENCE).untilTrue(hasReply);
        }

        assertThatThrownBy(() -> first().start().close())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("message Decide to Judge [higher], whose stored reply this release cannot read");
    }

    private Node.Builder first() {
        return Node.named("court").data(data).shards(2).entity(First.class, First::new, PATIENT);
    }

    private Node.Builder second() {
        return Node.named("court").data(data).shards(2).entity(Second.class, () -> new Second(hasReply), PATIENT);
    }
}
