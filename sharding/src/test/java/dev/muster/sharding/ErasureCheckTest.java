package dev.muster.sharding;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entityapi.protocol.DeletionHold;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ErasureCheckTest {
    @RegisterExtension
    final ProgrammableCluster cluster = ProgrammableCluster.start(TestNode.PATIENT);

    @Test
    void no_ask_passes_an_erasure_whose_consumers_cannot_be_checked() {
        cluster.entity("cart").await(new Programmable.Note("before"));
        answerChecksUntil(cluster.kit().now().plusSeconds(3), failedFuture(new IOException("the store is down")));

        cluster.entity("cart").tell(Programmable.run(self -> self.forget().thenDone()));
        cluster.entity("cart").await(new Programmable.Note("after"));
        cluster.kit().advance(Duration.ofMinutes(1));

        assertThat(cluster.notes("cart")).containsExactly("after");
    }

    @Test
    void a_write_waits_behind_a_held_erasing_tell_while_reads_pass() {
        cluster.entity("cart").await(new Programmable.Note("before"));
        answerChecksUntil(cluster.kit().now().plusSeconds(3), completedFuture(Optional.of("a share is held")));

        cluster.entity("cart").tell(Programmable.run(self -> self.forget().thenDone()));
        assertThat(cluster.notes("cart")).containsExactly("before");
        cluster.entity("cart").await(new Programmable.Note("after"));
        cluster.kit().advance(Duration.ofMinutes(1));

        assertThat(cluster.notes("cart")).containsExactly("after");
    }

    private void answerChecksUntil(Instant end, CompletableFuture<Optional<String>> answer) {
        DeletionHold.Readers readers = new DeletionHold.Readers() {
            @Override
            public Instant instant() {
                return cluster.kit().now();
            }

            @Override
            public CompletableFuture<Optional<String>> findReasonToKeep(String entityId, long toSequenceNr) {
                return instant().isBefore(end) ? answer : completedFuture(Optional.empty());
            }
        };
        cluster.kit()
                .cluster()
                .runningNodes()
                .forEach(node -> node.typeContextOf(Programmable.class)
                        .rollout()
                        .deletionHold()
                        .setReaders(readers));
    }
}
