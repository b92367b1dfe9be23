package dev.muster.sharding;

import static dev.muster.sharding.Programmable.run;
import static dev.muster.sharding.ProgrammableNode.PATIENCE;
import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.sharding.Programmable.Note;
import dev.muster.sharding.Programmable.Run;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests from another node wait in an entity's queue as local ones do. */
@Tag("real-time")
@Tag("extended")
class RemoteQueueTest {
    /** Much shorter than the timeouts that the tests give to their asks. */
    private static final EntitySettings SETTINGS = EntitySettings.defaults().withAskTimeout(Duration.ofMillis(200));

    private static ProgrammableNode owner;
    private static ProgrammableNode caller;

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        Map<String, String> noRebalancing = Map.of("pekko.cluster.sharding.rebalance-interval", "1h");
        owner = ProgrammableNode.on(TestNode.start(snapshots, noRebalancing), SETTINGS);
        for (String id : List.of("closing", "stuck", "bank", "silent")) {
            patiently().ignoreExceptions().until(() -> owner.notes(id).isEmpty());
        }
        caller = ProgrammableNode.on(TestNode.create(snapshots, noRebalancing), SETTINGS);
        Cluster cluster = Cluster.get(caller.kit().system());
        cluster.manager()
                .tell(Join.create(Cluster.get(owner.kit().system()).selfMember().address()));
        patiently().ignoreExceptions().until(() -> caller.notes("closing").isEmpty());
    }

    @AfterAll
    static void stop() {
        caller.close();
        owner.close();
    }

    @Test
    void a_request_waits_for_its_own_timeout_and_stays_ahead_of_the_next_one() {
        AtomicInteger deliveries = new AtomicInteger();
        Run fifthTimeLucky = run(bank -> deliveries.incrementAndGet() < 5 ? null : bank.done());
        EntityRef<Programmable> entity = caller.entity("closing");
        owner.fillOutbox("closing", fifthTimeLucky);

        CompletionStage<Void> blocked = entity.ask(run(self -> self.note("old").thenDone()), PATIENCE);
        entity.tell(new Note("new"));

        assertThat(blocked).succeedsWithin(PATIENCE);
        caller.awaitNotes("closing", "old", "new");
    }

    @Test
    void a_queued_request_that_times_out_reports_that_it_had_no_effect() {
        EntityRef<Programmable> entity = caller.entity("stuck");
        owner.fillOutbox("stuck", run(bank -> bank.replyLater(new Waiting<>())));
        Run blocked = run(self -> self.note("blocked").thenDone());

        assertThatExceptionOfType(NotOwner.class)
                .isThrownBy(() -> EntityException.joinAndUnwrap(entity.ask(blocked, Duration.ofSeconds(2))))
                .withMessageContainingAll("its outbox has 10001 unanswered messages", "nothing was stored");
    }
}
