package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Finds and repairs stored work that a stricter constructor rejects. */
@Tag("slow")
@Tag("real-time")
class UnreadableWorkTest {
    private static final AtomicBoolean IS_STRICT = new AtomicBoolean();

    @TempDir
    private Path data;

    record Name(String text) {
        Name {
            if (IS_STRICT.get() && text.isEmpty()) {
                throw new IllegalArgumentException("the name is empty");
            }
        }
    }

    static final class Greeting extends Workflow<Greeting, Name> {
        Greeting() {
            step("greet", plan -> {
                throw new IllegalStateException("no name");
            });
        }
    }

    static final class Badge extends DurableEntity<Badge, Name> {
        record Rename(Name name) implements Request<Badge, Void> {}

        record ClearLater() implements Request<Badge, Void> {}

        Badge() {
            super(new Name("new"));
            on(Rename.class, rename -> save(rename.name()).thenDone());
            on(
                    ClearLater.class,
                    clear -> save(state())
                            .remind("clear", Duration.ZERO, new Rename(new Name("")))
                            .thenRun(stored -> IS_STRICT.set(true))
                            .thenDone());
        }
    }

    @BeforeEach
    void relax() {
        IS_STRICT.set(false);
        Shop.writeToken();
    }

    @Test
    void a_workflow_is_stuck_until_a_release_accepts_its_plan() {
        try (Node node = start()) {
            node.entity(Greeting.class, "a").await(Greeting.start(new Name("")));
        }
        IS_STRICT.set(true);

        try (Node node = start()) {
            await().atMost(Shop.PATIENCE).until(() -> node.stuck(Greeting.class).containsKey("a"));
            assertThat(ctl(node, "workflows", "--stuck").out()).contains("greet", "the name is empty");
            assertThat(ctl(node, "workflows", "Greeting", "--phase", "stuck").out())
                    .contains("greet", "the name is empty");
            assertThat(ctl(node, "workflows", "undo", "Greeting", "a").out()).contains("refused", "deploy a release");
        }
        IS_STRICT.set(false);

        try (Node node = start()) {
            assertThat(node.entity(Greeting.class, "a")
                            .await(Greeting.undo("no name"))
                            .phase())
                    .isEqualTo(WorkflowStatus.Phase.UNDONE);
        }
    }

    @Test
    void an_entity_is_listed_until_it_can_read_its_state() {
        try (Node node = start()) {
            node.entity(Badge.class, "a").await(new Badge.Rename(new Name("")));
        }
        IS_STRICT.set(true);

        try (Node node = start()) {
            assertThatThrownBy(() -> node.entity(Badge.class, "a").await(new Badge.Rename(new Name("ann"))))
                    .hasMessageContaining("could not start");
            assertThat(ctl(node, "messages").out()).contains("Badge", "(entity)", "the name is empty");
            assertThat(ctl(node, "messages", "discard", "Badge", "a", "start").code())
                    .isEqualTo(1);

            IS_STRICT.set(false);
            assertThat(ctl(node, "messages", "retry", "Badge", "a", "start").code())
                    .isZero();
            await().atMost(Shop.PATIENCE).until(() -> ctl(node, "messages").code() == 0);
        }
    }

    @Test
    void a_reminder_is_listed_and_can_be_discarded() {
        try (Node node = start()) {
            node.entity(Badge.class, "a").await(new Badge.ClearLater());

            CtlRun listed = await().atMost(Shop.PATIENCE)
                    .until(() -> ctl(node, "messages", "--older-than", "0s", "--json"), run -> run.code() == 1);

            assertThat(listed.out()).contains("cannot be decoded");
            assertThat(ctl(
                                    node,
                                    "messages",
                                    "discard",
                                    "Badge",
                                    "a",
                                    listed.column("key").get(0))
                            .code())
                    .isZero();
        }
    }

    private static CtlRun ctl(Node node, String... arguments) {
        return CtlRun.at(node.webAddress(), arguments);
    }

    private Node start() {
        EntitySettings patient = EntitySettings.defaults().withAskTimeout(Shop.PATIENCE);
        return Node.named("badges")
                .port(0)
                .data(data)
                .web(0)
                .shards(4)
                .settings(Map.of("muster.web-token-file", Shop.TOKEN.toString()))
                .entity(Greeting.class, Greeting::new, patient)
                .entity(Badge.class, Badge::new, patient)
                .start();
    }
}
