package dev.muster.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.health.JournalMetrics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the fencing that every Muster journal must provide when two nodes write the same persistence id. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class FenceContract {
    private ActorSystem first;
    private ActorSystem second;
    private TestKit here;
    private TestKit there;
    private String id;
    private long fencedBefore;
    private long writtenBefore;

    /** Returns the configuration that selects the journal under test. Systems that use it share one store. */
    protected abstract Config journal();

    @BeforeAll
    void start() {
        first = startSystem();
        second = startSystem();
    }

    @BeforeEach
    void prepare() {
        here = new TestKit(first);
        there = new TestKit(second);
        id = "id-" + UUID.randomUUID();
        fencedBefore = JournalMetrics.of(first).fencedWrites();
        writtenBefore = JournalMetrics.of(first).writtenEvents();
    }

    @AfterAll
    void stop() {
        PluginFixture.stop(first);
        PluginFixture.stop(second);
    }

    @Test
    void a_writer_is_rejected_and_stops_once_another_has_recovered_its_id() {
        ActorRef stale = recovered(first, here, id, List.of());
        store(stale, here, "one");
        ActorRef owner = recovered(second, there, id, List.of("one"));
        here.watch(stale);

        stale.tell("lost", ActorRef.noSender());

        Throwable cause = here.expectMsgClass(Ledger.Failed.class).cause();
        assertThat(cause).isInstanceOfSatisfying(FencedException.class, fenced -> {
            assertThat(fenced.persistenceId()).isEqualTo(id);
            assertThat(fenced.storedEpoch()).isGreaterThan(fenced.heldEpoch());
        });
        here.expectTerminated(stale);
        assertThat(JournalMetrics.of(first).fencedWrites() - fencedBefore).isEqualTo(1);
        assertThat(JournalMetrics.of(first).writtenEvents() - writtenBefore).isEqualTo(1);
        store(owner, there, "two");
        recovered(first, here, id, List.of("one", "two"));
    }

    @Test
    void a_rejected_writer_reacquires_the_fence_by_recovering_again() {
        ActorRef before = recovered(first, here, id, List.of());
        ActorRef between = recovered(second, there, id, List.of());
        ActorRef after = recovered(first, here, id, List.of());

        store(after, here, "one");
        between.tell("lost", ActorRef.noSender());

        assertThat(there.expectMsgClass(Ledger.Failed.class).cause()).isInstanceOf(FencedException.class);
        assertThat(before).isNotEqualTo(after);
    }

    @Test
    void the_fence_of_one_id_does_not_affect_another() {
        ActorRef other = recovered(first, here, "other-" + id, List.of());
        recovered(first, here, id, List.of());
        recovered(second, there, id, List.of());

        store(other, here, "one");

        assertThat(JournalMetrics.of(first).fencedWrites() - fencedBefore).isZero();
        assertThat(JournalMetrics.of(first).writtenEvents() - writtenBefore).isEqualTo(1);
    }

    @Test
    void a_journal_drops_stopped_writers_and_rejects_writes_without_a_fence() {
        restart(); // The writers of other tests would count too.
        JournalMetrics metrics = JournalMetrics.of(first);
        List<ActorRef> many = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            many.add(recovered(first, here, i + id, List.of()));
        }
        ActorRef ended = recovered(first, here, id, List.of());
        store(ended, here, "one");
        assertThat(metrics.writers()).isEqualTo(21);

        first.stop(ended);
        many.subList(1, 20).forEach(first::stop);

        await().atMost(Duration.ofMinutes(1)).until(() -> metrics.writers() == 1);
        store(many.get(0), here, "still held");
        assertThat(JournalClient.unrecovered(first, id).refusal(2)).isInstanceOf(FencedException.class);
        recovered(first, here, id, List.of("one"));
    }

    @Test
    void stored_events_survive_reopening_the_store() {
        store(recovered(first, here, id, List.of()), here, "one");
        String stored = id;
        restart();

        assertThat(recovered(first, here, stored, List.of("one"))).isNotNull();
    }

    @Test
    void with_two_competing_owners_each_event_is_stored_once_or_its_write_fails() {
        List<String> acknowledged = new ArrayList<>();
        List<String> refused = new ArrayList<>();
        ActorRef stale = recovered(first, here, id, List.of());
        for (int turn = 0; turn < 30; turn++) {
            boolean isHere = turn % 2 == 1;
            ActorRef owner = recovered(isHere ? first : second, isHere ? here : there, id, acknowledged);
            stale.tell("stale " + turn, ActorRef.noSender());
            owner.tell("fresh " + turn, ActorRef.noSender());

            acknowledged.add(
                    (isHere ? here : there).expectMsgClass(Ledger.Stored.class).entry());
            assertThat((isHere ? there : here)
                            .expectMsgClass(Ledger.Failed.class)
                            .cause())
                    .isInstanceOf(FencedException.class);
            refused.add("stale " + turn);
            stale = owner;
        }

        assertThat(acknowledged).hasSize(30).doesNotContainAnyElementsOf(refused);
        recovered(first, here, id, acknowledged);
    }

    @Test
    void deleting_past_the_highest_number_advances_the_id_and_rejects_the_former_owner() {
        JournalClient former = JournalClient.recovered(first, id);
        former.write(1, List.of("one", "two", "three"));
        JournalClient owner = JournalClient.recovered(second, id, 3);

        assertThat(former.deletionRefusal(10)).isInstanceOf(FencedException.class);
        owner.deleteTo(10);

        JournalClient next = JournalClient.recovered(second, id, 10);
        assertThat(former.refusal(4)).isInstanceOf(FencedException.class);
        next.write(11, List.of("new"));
        recovered(first, here, id, List.of("new"));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 3})
    void recovery_from_an_outdated_snapshot_fails_if_the_events_it_needs_were_deleted(long from) {
        JournalClient before = JournalClient.recovered(first, id);
        before.write(1, List.of("one", "two", "three", "four", "five"));
        before.saveSnapshot(first, 4);
        before.deleteTo(3);

        Throwable cause = JournalClient.unrecovered(second, id).recoveryFailure(from);

        assertThat(cause).hasMessageContaining("those up to 3 were deleted because a newer snapshot covers them");
        assertThat(before.refusal(6)).isInstanceOf(FencedException.class);
    }

    private void restart() {
        stop();
        start();
        prepare();
    }

    private ActorSystem startSystem() {
        return ActorSystem.create("muster", journal().withFallback(ConfigFactory.load()));
    }

    private static ActorRef recovered(ActorSystem system, TestKit probe, String id, List<String> entries) {
        ActorRef ledger = system.actorOf(Ledger.props(id, probe.getRef()));
        probe.expectMsgEquals(new Ledger.Recovered(entries));
        return ledger;
    }

    private static void store(ActorRef ledger, TestKit probe, String entry) {
        ledger.tell(entry, ActorRef.noSender());
        probe.expectMsgEquals(new Ledger.Stored(entry));
    }
}
