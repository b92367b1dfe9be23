package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.OutageWorkload.Meter;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Bounds the time that {@link StoreRecoveryContract} leaves open, in virtual time. */
@Tag("extended")
class StoreRecoveryTest {
    private static final int REMINDERS = 20;

    private final OutageWorkload workload = new OutageWorkload();

    @ParameterizedTest
    @ValueSource(ints = {3, 7, 12, 18, 33, 47, 64, 95, 131, 200, 1800})
    void all_work_resumes_within_five_seconds(int outageSeconds) {
        try (ApplicationKit app = ApplicationKit.of(workload.node(), outageSeconds)) {
            app.entity(Meter.class, "told").await(new Meter.Add());
            app.settle();
            for (int number = 0; number < REMINDERS; number++) {
                app.entity(Meter.class, "reminded" + number).await(new Meter.AddLater(Duration.ofSeconds(2)));
            }
            app.entity(Meter.class, "sender").await(new Meter.AddTo("receiver"));
            setStoreDown(app, true);
            app.entity(Meter.class, "told").tell(new Meter.Add());
            if (outageSeconds % 2 == 0) {
                app.entity(Meter.class, "sender").ask(new Meter.AddLater(Duration.ofDays(1))); // This stops the sender.
            }
            app.advance(Duration.ofSeconds(outageSeconds));

            setStoreDown(app, false);
            app.advance(Duration.ofSeconds(5));

            assertThat(app.state(Meter.class, "told")).as("writes").isEqualTo(2L);
            assertThat(app.state(Meter.class, "receiver")).as("outbox").isEqualTo(1L);
            for (int number = 0; number < REMINDERS; number++) {
                assertThat(app.state(Meter.class, "reminded" + number))
                        .as("reminders")
                        .isEqualTo(1L);
            }
            assertThat(workload.consumedIds).as("consumer").hasSize(REMINDERS + 3);
            assertThat(app.await(app.view(OutageWorkload.TOTALS).page(100)).values().stream()
                            .mapToLong(OutageWorkload.Total::value)
                            .sum())
                    .as("view")
                    .isEqualTo(REMINDERS + 3);
        }
    }

    @Test
    void failing_user_code_keeps_its_backoff_after_an_outage() {
        AtomicInteger calls = new AtomicInteger();
        Node.Builder node = workload.node()
                .consumer(
                        "broken",
                        Meter.class,
                        event -> CompletableFuture.failedFuture(
                                new IllegalStateException("call " + calls.incrementAndGet())));
        try (ApplicationKit app = ApplicationKit.of(node, 1)) {
            app.entity(Meter.class, "a").await(new Meter.FailLater());
            app.advance(Duration.ofMinutes(5));
            setStoreDown(app, true);
            app.advance(Duration.ofMinutes(2));
            calls.set(0);
            workload.failedReminders.set(0);

            setStoreDown(app, false);
            app.advance(Duration.ofSeconds(25));

            assertThat(calls).hasValue(1);
            assertThat(workload.failedReminders).hasValue(1);
        }
    }

    private static void setStoreDown(ApplicationKit app, boolean isDown) {
        app.run().cluster().store().setDown(isDown);
    }
}
