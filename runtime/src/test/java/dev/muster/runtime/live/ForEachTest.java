package dev.muster.runtime.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Update;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ForEachTest {
    private static ApplicationKit application() {
        return ApplicationKit.of(
                Node.named("live").entity(Tally.class, Tally::new).topics(), 1);
    }

    @Test
    void the_function_gets_each_reply_until_the_future_is_canceled() {
        try (ApplicationKit app = application()) {
            EntityRef<Tally> tally = app.entity(Tally.class, "t");
            List<Long> seen = new ArrayList<>();
            CompletableFuture<Void> watching = tally.watch(new Tally.Get()).forEach(seen::add);
            app.settle();
            tally.await(new Tally.Add(1));
            app.settle();

            watching.cancel(false);
            tally.await(new Tally.Add(1));
            app.settle();

            assertThat(seen).containsExactly(0L, 1L);
        }
    }

    @Test
    void the_future_fails_when_the_subscription_does() {
        try (ApplicationKit app = application()) {
            CompletableFuture<Void> watching =
                    app.entity(Tally.class, "t").watch(new Tally.Add(1)).forEach(total -> {});

            assertThatThrownBy(() -> app.await(watching)).hasCauseInstanceOf(RequestRejected.class);
        }
    }

    @Test
    void an_exception_of_the_function_fails_the_future_and_is_reported() {
        try (ApplicationKit app = application()) {
            CompletableFuture<Void> watching = app.entity(Tally.class, "t")
                    .watch(new Tally.Get())
                    .forEach(total -> {
                        throw new IllegalStateException("no screen");
                    });

            assertThatThrownBy(app::settle).hasMessageContaining("no screen");
            assertThat(watching).isCompletedExceptionally();
        }
    }

    @Test
    void a_sequence_number_alone_is_no_position_in_a_topic() {
        try (ApplicationKit app = application()) {
            Recorder<Update<Integer>> subscriber =
                    Recorder.of(app.topic("numbers", Integer.class).after(1));

            app.settle();

            assertThat(subscriber.valuesAndGaps()).containsExactly(Update.GapReason.UNKNOWN_POSITION);
        }
    }
}
