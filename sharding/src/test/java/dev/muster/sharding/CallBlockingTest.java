package dev.muster.sharding;

import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.threads.EntityThreads;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.sharding.Scripted.Harness;
import dev.muster.sharding.Scripted.Plan;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
class CallBlockingTest {
    private final Barrier service = new Barrier();

    @TempDir
    private Path snapshots;

    private ActorTestKit kit;

    @AfterEach
    void stop() {
        service.close();
        if (kit != null) {
            kit.shutdownTestKit();
        }
    }

    @Test
    void a_checked_exception_is_retried_with_the_same_key() {
        List<String> keys = new ArrayList<>();
        Harness workflow = new Harness(steps -> steps.step(
                        "charge",
                        plan -> steps.callBlocking(key -> {
                            keys.add(key);
                            if (keys.size() == 1) {
                                throw new IOException("connection reset");
                            }
                            return "receipt";
                        }))
                .keep(Plan::plus));

        workflow.advanceHours(1);

        assertThat(workflow.position()).isEqualTo("DONE");
        assertThat(workflow.text()).isEqualTo("receipt");
        assertThat(keys).containsExactly(keys.get(0), keys.get(0));
    }

    @Test
    void a_rejection_compensates_the_earlier_steps() {
        List<String> calls = new ArrayList<>();

        Harness workflow = new Harness(steps -> {
            steps.step("reserve", plan -> steps.callBlocking(key -> calls.add("reserve")))
                    .undo(plan -> steps.callBlocking(key -> calls.add("release")));
            steps.step(
                    "charge",
                    plan -> steps.callBlocking(key -> {
                        throw new RequestRejected("card declined");
                    }));
        });

        assertThat(workflow.position()).startsWith("UNDONE");
        assertThat(calls).containsExactly("reserve", "release");
    }

    @Test
    void a_workflow_reports_its_status_while_its_call_blocks() {
        Sharding sharding = start(steps ->
                steps.step("charge", plan -> steps.callBlocking(this::charge)).keep(Plan::plus));
        EntityRef<Scripted> workflow = sharding.entity(Scripted.class, "w");
        workflow.await(Scripted.start(new Plan("")));
        service.awaitArrivals(1);

        assertThat(workflow.await(Scripted.status()).step()).isEqualTo("charge");
        service.close();

        assertThat(workflow.await(Scripted.end()).phase()).isEqualTo(WorkflowStatus.Phase.DONE);
        assertThat(workflow.await(new Scripted.GetText())).isEqualTo("receipt");
    }

    @Test
    void a_call_that_outlasts_its_node_is_not_counted_as_a_lost_message() {
        CompletableFuture<String> receipt = new CompletableFuture<>();
        Sharding sharding = start(steps -> steps.step("charge", plan -> steps.call(key -> receipt)));
        ShardingStats counters = ShardingStats.of(kit.system());
        sharding.entity(Scripted.class, "w").await(Scripted.start(new Plan("")));
        patiently().until(() -> receipt.getNumberOfDependents() > 0);
        kit.shutdownTestKit();

        receipt.complete("receipt");

        assertThat(counters.undeliveredRequests.sum()).isZero();
    }

    @Test
    @Tag("slow")
    void a_call_is_interrupted_after_a_minute_and_frees_its_thread() {
        Sharding sharding = start(steps ->
                steps.step("charge", plan -> steps.callBlocking(this::charge)).retry(2, Duration.ofHours(1)));

        sharding.entity(Scripted.class, "w").await(Scripted.start(new Plan("")));

        patiently().atMost(Duration.ofMinutes(3)).until(() -> service.interrupts() == 1);
        patiently()
                .until(() ->
                        EntityThreads.of(kit.system()).blockingCallsInProgress().get("Scripted") == 0);
    }

    private String charge(String key) {
        service.block();
        return "receipt";
    }

    private Sharding start(Consumer<Scripted> steps) {
        kit = TestNode.start(snapshots, Map.of());
        return Sharding.start(
                kit.system(),
                List.of(new EntityType<>(Scripted.class, () -> new Scripted(steps, id -> {}), TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(4));
    }
}
