package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class InTurnTest {
    @Test
    void a_function_that_returns_no_stage_is_told_to() {
        EventOffset offset = new EventOffset("1");
        EntityEvent<String> event = new EntityEvent<>("Order|17", 1, Instant.EPOCH, offset, "placed");
        InTurn<String> mails = new InTurn<>(Runnable::run, (batch, placed) -> null);

        Target.Outcome outcome = mails.handle(new Batch<>(
                        new Part("mails", 3), 1, Layout.RANGES, offset, List.of(event), new BatchControl(() -> false)))
                .toCompletableFuture()
                .join();

        assertThat(outcome.failure()).hasMessage("the function must return a CompletionStage, returned null");
    }
}
