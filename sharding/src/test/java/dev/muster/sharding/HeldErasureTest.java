package dev.muster.sharding;

import static dev.muster.sharding.TombstoneTest.LOG;
import static dev.muster.sharding.TombstoneTest.clerkNotes;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.entities.storage.StoredEvent;
import dev.muster.entityapi.protocol.DeletionHold;
import dev.muster.sharding.TombstoneTest.Log;
import dev.muster.sharding.TombstoneTest.World;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** While a consumer needs the events of an erased entity, only their deletion waits. */
class HeldErasureTest {
    private static final CompletableFuture<Optional<String>> HELD = completedFuture(Optional.of("a share is held"));
    private static final CompletableFuture<Optional<String>> FREE = completedFuture(Optional.empty());

    private final World world = new World();
    private final ClusterKit kit = ClusterKit.of(world.application(), 1);
    private CompletableFuture<Optional<String>> answer = HELD;

    HeldErasureTest() {
        answerChecks(kit, () -> answer);
        LOG.note(kit, "secret");
    }

    @AfterEach
    void close() {
        kit.close();
    }

    @Test
    void the_erasure_commits_and_the_events_go_when_the_hold_ends() {
        LOG.erase(kit);
        world.activations.clear();
        kit.restart();
        kit.advance(ofMinutes(5));
        assertThat(LOG.notes(kit)).isEqualTo(List.of());
        assertThat(eventsInLog(kit)).isEqualTo(1);

        release();

        assertThat(LOG.data(kit).journal()).isEmpty();
        assertThat(kit.ids(Log.class)).isEmpty();
        assertThat(world.activations).isEmpty();
    }

    @Test
    void the_erasure_commits_if_the_consumers_cannot_be_checked() {
        answer = failedFuture(new IOException("the store is down"));

        LOG.erase(kit);

        assertThat(LOG.notes(kit)).isEqualTo(List.of());
        assertThat(eventsInLog(kit)).isEqualTo(1);
    }

    @Test
    void the_events_of_a_new_entity_reach_the_log_after_the_erasure() {
        ClusterKit.Collected<Update<Log.Noted>> feed =
                kit.collect(kit.eventsOf(Log.class, "e").after(0));
        kit.advance(ofSeconds(1));
        LOG.erase(kit);
        LOG.noteOnce(kit, "a");
        kit.restart();
        LOG.note(kit, "b");
        assertThat(eventsInLog(kit)).isEqualTo(1);

        release();
        kit.restart();
        LOG.noteOnce(kit, "a");
        LOG.note(kit, "c");
        kit.advance(ofSeconds(10));

        assertThat(LOG.notes(kit)).isEqualTo(List.of("a", "b", "c"));
        assertThat(LOG.data(kit).journal().firstKey()).isEqualTo((1 << 20) + 1);
        assertThat(feed.elements()).asString().containsSubsequence("secret", "ERASED", "=a", "=b", "=c");
        assertThat(feed.elements()).hasSize(5);
    }

    @Test
    void messages_are_delivered_during_the_hold() {
        world.isClerkDown = true;
        LOG.report(kit, "old");
        LOG.erase(kit);
        world.isClerkDown = false;
        kit.advance(ofMinutes(1));

        LOG.report(kit, "new");
        kit.restart();
        kit.advance(ofMinutes(1));

        assertThat(clerkNotes(kit)).containsExactly("old", "new");
        assertThat(LOG.notes(kit)).isEqualTo(List.of("filed new"));
    }

    @Test
    void a_second_erasure_removes_the_withheld_events() {
        LOG.erase(kit);
        LOG.note(kit, "also secret");

        LOG.erase(kit);
        release();

        assertThat(LOG.data(kit).journal()).isEmpty();
        assertThat(LOG.tombstone(kit)).isEmpty();
    }

    @Test
    void a_new_entity_stores_a_limited_number_of_events_during_the_hold() {
        LOG.erase(kit);
        for (int number = 0; number < 1000; number++) {
            LOG.note(kit, "");
        }

        assertThatExceptionOfType(WriteFailed.class)
                .isThrownBy(() -> LOG.note(kit, ""))
                .withMessageContaining("muster ctl erasures");

        release();
        LOG.note(kit, "");
        assertThat(eventsInLog(kit)).isEqualTo(1001);
    }

    @Test
    void faults_during_the_deletion_lose_nothing_of_the_new_entity() {
        ClusterKit.explore(100, World::new, World::application, (faulty, app) -> {
            Instant end = app.now().plusSeconds(30);
            answerChecks(app, () -> app.now().isBefore(end) ? HELD : FREE);
            LOG.note(app, "secret");
            LOG.erase(app);
            LOG.noteOnce(app, "a");
            LOG.report(app, "b");

            app.injectFaults();
            app.advance(ofMinutes(2));
            app.stopFaults();
            app.advance(ofMinutes(5));
            LOG.noteOnce(app, "a");

            assertThat(LOG.notes(app)).isEqualTo(List.of("a", "filed b"));
            assertThat(eventsInLog(app)).isEqualTo(2);
            assertThat(clerkNotes(app)).containsExactly("b");
            assertThat(LOG.tombstone(app)).isEmpty();
        });
    }

    private void release() {
        answer = FREE;
        kit.advance(ofSeconds(30));
    }

    private static long eventsInLog(ClusterKit kit) {
        return LOG.data(kit).journal().values().stream()
                .filter(row -> row.payload() instanceof StoredEvent)
                .count();
    }

    /** Also covers the nodes that start later. */
    private static void answerChecks(ClusterKit kit, Supplier<CompletableFuture<Optional<String>>> answers) {
        DeletionHold.Readers readers = new DeletionHold.Readers() {
            @Override
            public Instant instant() {
                return kit.now();
            }

            @Override
            public CompletableFuture<Optional<String>> findReasonToKeep(String entityId, long toSequenceNr) {
                return answers.get();
            }
        };
        Runnable attach = () -> kit.cluster()
                .runningNodes()
                .forEach(node ->
                        node.typeContextOf(Log.class).rollout().deletionHold().setReaders(readers));
        attach.run();
        kit.cluster().setAfterStep(attach);
    }
}
