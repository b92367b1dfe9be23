package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.WorkflowStatus.Phase;
import dev.muster.sharding.foundation.schema.EntitySchema;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A workflow stores only what an earlier version of Muster can continue, as long as that version may return. */
@Tag("real-time")
class WorkflowRolloutTest {
    private static final EntityType<Checkout> TYPE = EntityType.of(Checkout.class, Checkout::new);
    private static ActorTestKit kit;

    /** The protocol of {@link Checkout} as written by a version of Muster that had only plain sequences. */
    private static Path earlierProtocol;

    private final ReleaseHost<Checkout> node = new ReleaseHost<>(kit, TYPE);

    /** Runs as a plain sequence unless its first step is refused. */
    private static final class Checkout extends Workflow<Checkout, Checkout.Plan> {
        record Plan(boolean isRefused) {}

        record Approve(String by) implements Request<Checkout, Void> {}

        Checkout() {
            step("check", plan -> plan.isRefused() ? refuse("no") : nothing())
                    .onRefused(WorkflowStep.END)
                    .next(WorkflowStep.END);
            waitFor("approve", Approve.class);
        }
    }

    @BeforeAll
    static void start(@TempDir Path snapshots) throws Exception {
        kit = TestNode.start(snapshots, Map.of());
        earlierProtocol = Path.of(WorkflowRolloutTest.class
                .getResource("workflow-protocol-before-graphs.txt")
                .toURI());
    }

    @AfterAll
    static void stop() {
        kit.shutdownTestKit();
    }

    private Phase startCheckout(String id, boolean isRefused) {
        return node.ask(id, Checkout.start(new Checkout.Plan(isRefused))).phase();
    }

    private void assertOnlyPlainSequencesRun(String id) {
        assertThat(startCheckout("plain " + id, false)).isEqualTo(Phase.DONE);
        assertThatThrownBy(() -> startCheckout(id, true)).hasMessageContaining("an earlier version of Muster");
        assertThat(node.ask(id, Checkout.status()).phase()).isEqualTo(Phase.NEW);
    }

    @Test
    void a_detour_waits_until_the_release_contract_knows_it() throws Exception {
        node.rollout.update(
                EntitySchema.parse(Files.readAllLines(earlierProtocol)).get("Checkout"), true);
        assertOnlyPlainSequencesRun("contract");

        node.rollout.update(null, false);

        assertThat(startCheckout("contract", true)).isEqualTo(Phase.DONE);
    }

    @Test
    void a_workflow_can_be_rolled_out_over_an_earlier_version() {
        assertThatCode(() -> ProtocolTable.of(List.of(TYPE)).requireRollout(earlierProtocol))
                .doesNotThrowAnyException();
    }
}
