package dev.muster.membership.formation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class FormationStatusTest {
    private final Queue<Runnable> elsewhere = new ArrayDeque<>();
    private final FormationStatus status = new FormationStatus(elsewhere::add);

    @Test
    void dissolved_completes_with_the_first_reason_on_another_thread() {
        CompletableFuture<String> end = status.dissolved().toCompletableFuture();

        status.markDissolved("gave its cluster up");
        status.markDissolved("stopped");

        assertThat(end).isNotDone();
        elsewhere.remove().run();
        assertThat(end).isCompletedWithValue("gave its cluster up");
    }
}
