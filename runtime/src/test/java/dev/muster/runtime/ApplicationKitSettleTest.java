package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What {@code settle()} waits for, and how it describes work that cannot finish. */
@Tag("extended")
class ApplicationKitSettleTest {
    public static final class Approval extends Workflow<Approval, Duration> {
        public record Approve() implements Request<Approval, Void> {}

        Approval() {
            step("cool off", this::pause);
            waitFor("approval", Approve.class);
        }
    }

    public static final class Retried extends Workflow<Retried, String> {
        Retried(AtomicInteger attempts) {
            step(
                            "call",
                            plan -> call(key -> attempts.incrementAndGet() < 5
                                    ? CompletableFuture.<String>failedFuture(new IOException("down"))
                                    : CompletableFuture.completedFuture("up")))
                    .retry(10, Duration.ofHours(2));
        }
    }

    public static final class Relay extends DurableEntity<Relay, Integer> {
        public record SendPoison() implements Request<Relay, Void> {}

        public record Poison() implements Request<Relay, Void> {}

        public record Hang() implements Request<Relay, Void> {}

        public record Bounce() implements Request<Relay, Void> {}

        Relay() {
            super(0);
            on(
                    SendPoison.class,
                    send -> save(1).thenSend(entity(Relay.class, "receiver"), new Poison())
                            .thenDone());
            on(Poison.class, poison -> {
                throw new IllegalStateException("poisoned");
            });
            on(Hang.class, hang -> {
                pipe(new CompletableFuture<String>(), value -> new Poison());
                return done();
            });
            on(Bounce.class, bounce -> {
                entity(Relay.class, id().equals("a") ? "b" : "a").tell(bounce);
                return done();
            });
        }
    }

    private final AtomicInteger attempts = new AtomicInteger();
    private final ApplicationKit app = ApplicationKit.of(
            Node.named("settle")
                    .entity(Approval.class, Approval::new)
                    .entity(Relay.class, Relay::new)
                    .entity(Retried.class, () -> new Retried(attempts)),
            1);

    @AfterEach
    void close() {
        app.close();
    }

    @Test
    void names_a_signal_that_never_comes() {
        app.entity(Approval.class, "1").await(Approval.start(Duration.ZERO));

        assertThatThrownBy(app::settle).hasMessageContaining("Approval [1] waits for a signal at the step [approval]");
    }

    @Test
    void names_a_receiver_that_always_throws() {
        app.entity(Relay.class, "sender").await(new Relay.SendPoison());

        assertThatThrownBy(app::settle)
                .hasMessageContainingAll(
                        "Relay [sender] waits for Relay [receiver] to handle the outbox message", "poisoned");
    }

    @Test
    void names_a_stage_that_never_completes() {
        app.entity(Relay.class, "a").await(new Relay.Hang());

        assertThatThrownBy(app::settle).hasMessageContaining("Relay [a] waits for a stage that has not completed");
    }

    @Test
    void names_a_pause_that_never_ends() {
        app.entity(Approval.class, "1").await(Approval.start(Duration.ofDays(1_000_000)));

        assertThatThrownBy(app::settle).hasMessageContaining("Approval [1] pauses at the step [cool off]");
    }

    @Test
    void waits_out_a_pause_of_30_days() {
        Instant start = app.now();
        EntityRef<Approval> approval = app.entity(Approval.class, "1");
        approval.await(Approval.start(Duration.ofDays(30)));
        approval.await(new Approval.Approve());

        app.settle();

        assertThat(approval.await(Approval.status()).phase()).isEqualTo(WorkflowStatus.Phase.DONE);
        assertThat(Duration.between(start, app.now()).toDays()).isEqualTo(30);
    }

    @Test
    void waits_for_retries_that_are_hours_apart() {
        app.entity(Retried.class, "1").await(Retried.start("plan"));

        app.settle();

        assertThat(attempts).hasValue(5);
    }

    @Test
    void names_a_service_that_never_recovers() {
        attempts.set(Integer.MIN_VALUE);
        app.entity(Retried.class, "1").await(Retried.start("plan"));

        assertThatThrownBy(app::settle)
                .hasMessageContainingAll("Retried [1]", "at the step [call], which keeps failing");
    }

    @Test
    @Tag("slow")
    void reports_an_endless_exchange_of_messages() {
        app.entity(Relay.class, "a").tell(new Relay.Bounce());

        assertThatThrownBy(app::settle).hasMessageContaining("endless loop");
    }
}
