package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.PlacementKey;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stored work of types with a placement key, which is found by shard. */
@Tag("real-time")
class PlacementKeyStoredWorkTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(PATIENCE);

    /** Includes an empty key, a repeated separator and ids that have none. */
    private static final List<String> IDS = List.of("a:1", "a:2", "b:1:2", ":1", "c:", ":", "d", "e|1", "f#1", "ü:ö");

    private final Set<String> lit = ConcurrentHashMap.newKeySet();
    private final Set<String> delivered = ConcurrentHashMap.newKeySet();
    private volatile boolean isOpen;

    @TempDir
    private Path data;

    @PlacementKey(group = "site", separator = "#")
    static final class Lamp extends Entity<Lamp> {
        record Light() implements Request<Lamp, Void> {}

        private final Set<String> lit;

        Lamp(Set<String> lit) {
            this.lit = lit;
            on(Light.class, light -> done());
        }

        @Override
        protected void onActivate() {
            lit.add(id());
        }
    }

    @PlacementKey(group = "site", separator = ":")
    static final class Mailbox extends DurableEntity<Mailbox, Integer> {
        record Post() implements Request<Mailbox, Void> {}

        record Deliver(String kind) implements Request<Mailbox, Void> {}

        record Count() implements Request<Mailbox, Integer> {}

        record Erase() implements Request<Mailbox, Void> {}

        Mailbox(PlacementKeyStoredWorkTest test) {
            super(0);
            on(
                    Post.class,
                    post -> save(state())
                            .thenSend(entity(Mailbox.class, id() + "x"), new Deliver("message"))
                            .remind("ring", Duration.ofSeconds(1), new Deliver("reminder"))
                            .thenDone());
            on(Deliver.class, deliver -> {
                if (!test.isOpen) {
                    throw new IllegalStateException("closed");
                }
                test.delivered.add(deliver.kind() + " " + id());
                return save(state() + 1).thenDone();
            });
            on(Count.class, count -> reply(state()));
            on(Erase.class, erase -> forget().thenDone());
        }
    }

    @PlacementKey(group = "site", separator = "|")
    static final class Round extends Workflow<Round, String> {
        Round() {
            step("deliver", id -> ask(Mailbox.class, id + "y", new Mailbox.Deliver("step")));
        }
    }

    @Test
    @Tag("slow")
    void stored_work_resumes_after_a_restart_without_a_request() {
        try (Node node = start()) {
            for (String id : IDS) {
                node.entity(Lamp.class, id).await(new Lamp.Light());
                node.entity(Mailbox.class, id).await(new Mailbox.Post());
                node.entity(Round.class, id).await(Workflow.start(id));
            }
        }
        lit.clear();
        isOpen = true;

        try (Node node = start()) {
            await().atMost(PATIENCE).untilAsserted(() -> {
                assertThat(lit).containsExactlyInAnyOrderElementsOf(IDS);
                IDS.forEach(id ->
                        assertThat(delivered).contains("reminder " + id, "message " + id + "x", "step " + id + "y"));
            });
            node.entity(Mailbox.class, "a:1").await(new Mailbox.Erase());
            assertThat(node.entity(Mailbox.class, "a:1").await(new Mailbox.Count()))
                    .isZero();
            assertThat(node.entity(Mailbox.class, "a:2").await(new Mailbox.Count()))
                    .isOne();
        }
    }

    private Node start() {
        return Node.named("sites")
                .data(data)
                .shards(16)
                .entity(Lamp.class, () -> new Lamp(lit), PATIENT.withRemember(Remember.ENTITIES))
                .entity(Mailbox.class, () -> new Mailbox(this), PATIENT)
                .entity(Round.class, Round::new, PATIENT)
                .start();
    }
}
