package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts the journal writes of messages and reminders. On Cassandra, each is one conditional write. */
@Tag("extended")
class JournalWriteCountTest {
    private static final int OPERATIONS = 120;
    /** After the last operation, each of the kit's three shards removes its remaining entries in one write. */
    private static final int FINAL_WRITES = 3;

    private final ClusterKit app = ClusterKit.of(ClusterKit.application().entity(Bell.class, Bell::new), 1);
    private int writes;

    static final class Bell extends EventSourcedEntity<Bell, Integer, Bell.Changed> {
        record Ring() implements Request<Bell, Void> {}

        record RingLater() implements Request<Bell, Void> {}

        record RingOther(String id) implements Request<Bell, Void> {}

        record Changed(int rings) {}

        Bell() {
            super(0);
            on(Ring.class, ring -> persist(new Changed(1)).thenDone());
            on(
                    RingLater.class,
                    later -> persist(new Changed(0))
                            .remind("ring", Duration.ofSeconds(2), new Ring())
                            .thenDone());
            on(
                    RingOther.class,
                    other -> persist(new Changed(0))
                            .thenSend(entity(Bell.class, other.id()), new Ring())
                            .thenDone());
        }

        @Override
        protected Integer apply(Integer rings, Changed changed) {
            return rings + changed.rings();
        }
    }

    @BeforeEach
    void countWrites() {
        app.cluster().store().addJournalListener(persistenceId -> writes++);
    }

    @AfterEach
    void stopApplication() {
        app.close();
    }

    @Test
    void a_reminder_costs_three_writes_in_a_steady_stream() {
        for (int index = 0; index < OPERATIONS; index++) {
            app.entity(Bell.class, "b" + index).await(new Bell.RingLater());
            app.advance(Duration.ofMillis(500));
        }

        assertThat(writesAfterAllRings()).isBetween(2 * OPERATIONS, 3 * OPERATIONS + FINAL_WRITES);
    }

    @Test
    void concurrent_reminders_share_the_writes_of_the_wakeup_schedule() {
        List<CompletionStage<Void>> replies = new ArrayList<>();
        for (int index = 0; index < OPERATIONS; index++) {
            replies.add(app.entity(Bell.class, "b" + index).ask(new Bell.RingLater()));
        }
        replies.forEach(app::await);

        assertThat(writesAfterAllRings()).isBetween(2 * OPERATIONS, OPERATIONS * 5 / 2);
    }

    @Test
    void a_message_costs_fewer_than_three_writes_if_its_sender_writes_again_soon() {
        for (int index = 0; index < OPERATIONS; index++) {
            app.entity(Bell.class, "sender" + index % 6).await(new Bell.RingOther("b" + index));
            app.advance(Duration.ofMillis(500));
        }

        assertThat(writesAfterAllRings()).isBetween(2 * OPERATIONS, OPERATIONS * 5 / 2);
    }

    @Test
    void a_message_costs_four_writes_if_its_sender_never_writes_again() {
        for (int index = 0; index < OPERATIONS; index++) {
            app.entity(Bell.class, "sender" + index).await(new Bell.RingOther("b" + index));
            app.advance(Duration.ofMillis(500));
        }

        // The last senders leave the schedule over ten seconds, which can take two writes per shard.
        assertThat(writesAfterAllRings()).isBetween(3 * OPERATIONS, 4 * OPERATIONS + 2 * FINAL_WRITES);
    }

    private int writesAfterAllRings() {
        app.advance(Duration.ofMinutes(5));
        assertThat(IntStream.range(0, OPERATIONS).mapToObj(index -> app.state(Bell.class, "b" + index)))
                .containsOnly(1);
        return writes;
    }
}
