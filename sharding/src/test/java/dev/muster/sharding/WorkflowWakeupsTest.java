package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.entities.delivery.WakeupEntries;
import dev.muster.entities.delivery.WakeupSchedule;
import dev.muster.entities.delivery.WakeupScheduleActor;
import dev.muster.entities.journal.JournalSession;
import dev.muster.entities.journal.SystemStore;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a workflow stores in its shard's wake-up schedule when it starts and when it finishes. */
@Tag("real-time")
class WorkflowWakeupsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final Duration RETENTION = Duration.ofDays(1);

    private static ActorTestKit node;
    private static Sharding sharding;

    record Plan(String text) {}

    private static final class Kept extends Workflow<Kept, Plan> {
        Kept() {
            step("call", plan -> call(CompletableFuture::completedFuture));
        }
    }

    private static final class Expiring extends Workflow<Expiring, Plan> {
        Expiring() {
            step("call", plan -> call(CompletableFuture::completedFuture));
            forgetAfter(RETENTION);
        }
    }

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        node = TestNode.start(snapshots, Map.of());
        sharding = Sharding.start(
                node.system(),
                List.of(
                        new EntityType<>(Kept.class, Kept::new, TestNode.PATIENT),
                        new EntityType<>(Expiring.class, Expiring::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(1));
    }

    @AfterEach
    void mendStore() {
        TestStates.mend();
    }

    @AfterAll
    static void stop() {
        node.shutdownTestKit();
    }

    @Test
    void a_start_registers_its_wakeup_without_waiting_for_recovery() {
        TestStates.UNREADABLE.set(true);

        assertThatThrownBy(() -> runToEnd(Kept.class, "unreadable")).hasMessageContaining("disk unreadable");

        await().atMost(PATIENCE).until(() -> storedWakeups(Kept.class).containsKey("unreadable"));
    }

    @Test
    void a_status_query_registers_no_wakeup() {
        sharding.entity(Kept.class, "queried").await(Kept.status());

        flushSchedule(Kept.class);

        assertThat(storedWakeups(Kept.class)).doesNotContainKey("queried");
    }

    @Test
    void a_finished_workflow_withdraws_its_wakeup() {
        runToEnd(Kept.class, "finished");

        flushSchedule(Kept.class);

        assertThat(storedWakeups(Kept.class)).containsEntry("finished", WakeupSchedule.NEVER);
    }

    @Test
    void a_finished_workflow_keeps_the_wakeup_for_its_erasure() {
        long earliestMillis = Instant.now().plus(RETENTION).toEpochMilli();
        runToEnd(Expiring.class, "expiring");
        long latestMillis = Instant.now().plus(RETENTION).toEpochMilli() + 1;

        flushSchedule(Expiring.class);

        assertThat(storedWakeups(Expiring.class).get("expiring")).isBetween(earliestMillis, latestMillis);
    }

    /** The last query is handled only after everything that follows the workflow's final write. */
    private static <W extends Workflow<W, Plan>> void runToEnd(Class<W> type, String id) {
        EntityRef<W> workflow = sharding.entity(type, id);
        workflow.await(Workflow.<W, Plan>start(new Plan(id)));
        workflow.await(Workflow.<W, Plan>end());
        workflow.await(Workflow.<W, Plan>status());
    }

    /** A registration writes all changes that the schedule has buffered. */
    private static <W extends Workflow<W, Plan>> void flushSchedule(Class<W> type) {
        runToEnd(type, UUID.randomUUID().toString());
    }

    /** Returns the last time that the journal holds for each workflow. */
    private static Map<String, Long> storedWakeups(Class<?> type) {
        Map<String, Long> wakeups = new ConcurrentHashMap<>();
        JournalSession journal =
                SystemStore.of(node.system()).openJournal(WakeupScheduleActor.persistenceId(type.getSimpleName(), 0));
        journal.replay(
                        1,
                        stored -> ((WakeupEntries) stored.payload())
                                .entries()
                                .forEach(entry -> wakeups.put(entry.entityId(), entry.wakeupMillis())))
                .join();
        journal.close();
        return wakeups;
    }
}
