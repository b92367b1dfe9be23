package dev.muster.sharding;

import static dev.muster.sharding.Programmable.run;
import static dev.muster.sharding.ProgrammableNode.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.Programmable.Run;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class StopBehindFullOutboxTest {
    @Test
    void the_last_node_stores_its_waiting_tells_far_beyond_the_limit_of_the_outbox(@TempDir Path snapshots) {
        AtomicInteger stored = new AtomicInteger();
        Run unanswerable = run(receiver -> receiver.replyLater(new Waiting<>()));
        try (ProgrammableNode node = ProgrammableNode.start(snapshots, EntitySettings.defaults())) {
            node.fillOutbox("full", unanswerable);
            for (int tell = 0; tell < 200; tell++) {
                List<Run> messages = Collections.nCopies(tell < 4 ? 10_000 : 1, unanswerable);
                node.entity("full")
                        .tell(run(self -> self.send("silent", messages)
                                .thenRun(state -> stored.incrementAndGet())
                                .thenDone()));
            }

            assertThat(CoordinatedShutdown.get(node.kit().system()).runAll(CoordinatedShutdown.unknownReason()))
                    .succeedsWithin(PATIENCE);
        }

        assertThat(stored).hasValue(200);
    }
}
