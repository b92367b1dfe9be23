package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class SequentialTargetTest {
    @Test
    void a_function_that_returns_null_fails_with_a_clear_message() {
        EventOffset offset = new EventOffset("1");
        EntityEvent<String> event = new EntityEvent<>("Order|17", 1, Instant.EPOCH, offset, "placed");
        SequentialTarget<String> mails = new SequentialTarget<>(Runnable::run, (batch, placed) -> null);

        ConsumerTarget.BatchOutcome batchOutcome = mails.handleBatch(new EventBatch<>(
                        new ShareId("mails", 3),
                        1,
                        ShareLayout.RANGES,
                        offset,
                        List.of(event),
                        new BatchControl(() -> false)))
                .toCompletableFuture()
                .join();

        assertThat(batchOutcome.failure()).hasMessage("the function must return a CompletionStage, returned null");
    }
}
