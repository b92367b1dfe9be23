package dev.muster.entities.foundation.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.entities.foundation.observation.Observers;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestForgotten;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.WriteFailed;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An ask never reports that nothing happened if its request may have run. */
@Tag("real-time")
@Tag("extended")
class AskOutcomeTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static ActorSystem system;
    private static AskRegistry asks;

    @BeforeAll
    static void start() {
        system = newSystem();
        asks = AskRegistry.of(system);
    }

    private static ActorSystem newSystem() {
        return ActorSystem.create(
                "asks",
                ConfigFactory.parseString("pekko.actor.provider = local")
                        .withFallback(ConfigFactory.load("sharding-test")));
    }

    @AfterAll
    static void stop() {
        TestKit.shutdownActorSystem(system);
    }

    static List<EntityException> failuresOfOneAttempt() {
        return List.of(
                EntityException.of(FailureReason.OVERTAKEN, RequestOutcome.NOT_APPLIED, "blocked"),
                new UnserializableMessage("the new owner cannot decode it"),
                new EntityFailed("could not start: the store is unreachable"),
                EntityException.of(FailureReason.KEY_FROM_THE_FUTURE, RequestOutcome.NOT_APPLIED, "too early"));
    }

    static List<EntityException> answersForTheKey() {
        return List.of(
                new RequestRejected("no"),
                new RequestForgotten("too old"),
                EntityException.of(FailureReason.KEY_REUSED, RequestOutcome.NOT_APPLIED, "reused"));
    }

    @ParameterizedTest
    @MethodSource("failuresOfOneAttempt")
    void a_later_failure_does_not_hide_an_attempt_that_may_have_run(EntityException last) {
        assertThat(failureOf(retry(newTimeout(), last)))
                .isInstanceOf(AskTimeout.class)
                .hasSuppressedException(last);
    }

    @ParameterizedTest
    @MethodSource("failuresOfOneAttempt")
    void a_failure_stays_definite_if_no_attempt_can_have_run(EntityException last) {
        assertThat(failureOf(retry(new Overloaded("full"), last))).isSameAs(last);
    }

    @ParameterizedTest
    @MethodSource("answersForTheKey")
    void an_answer_for_the_key_settles_the_earlier_attempts(EntityException last) {
        assertThat(failureOf(retry(new WriteFailed("lost"), last))).isSameAs(last);
    }

    @Test
    void a_later_refusal_keeps_its_class_but_not_its_outcome_after_a_parked_attempt() {
        EntityException parked = EntityException.of(FailureReason.OVERLOADED, RequestOutcome.UNKNOWN, "evicted");
        EntityException last = EntityException.of(FailureReason.OVERTAKEN, RequestOutcome.NOT_APPLIED, "blocked");

        assertThat(failureOf(retry(parked, last)))
                .isInstanceOfSatisfying(
                        NotOwner.class, failure -> assertThat(failure.outcome()).isEqualTo(RequestOutcome.UNKNOWN));
    }

    @Test
    void a_parked_request_whose_resend_is_refused_has_an_unknown_outcome() {
        PendingAsk<String> ask = newReturnedAsk();

        ask.fail(ReplyStatus.OVERLOADED, "full");

        assertThat(failureOf(ask))
                .isInstanceOfSatisfying(
                        Overloaded.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(RequestOutcome.UNKNOWN));
    }

    @Test
    void a_handler_that_rejects_the_resend_of_a_parked_request_has_the_last_word() {
        PendingAsk<String> ask = newReturnedAsk();

        ask.fail(ReplyStatus.REJECTED, "sold out");

        assertThat(failureOf(ask))
                .hasMessage("sold out")
                .isInstanceOfSatisfying(
                        RequestRejected.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(RequestOutcome.NOT_APPLIED));
    }

    private static PendingAsk<String> newReturnedAsk() {
        PendingAsk<String> ask = asks.newAsk(new RecordingTarget(), "id", String.class, LONG);
        RequestDelivery delivery = new RequestDelivery("Type", "id", "request", ask);
        ask.setDelivery(delivery);
        ask.replyEncoded(FailureCodec.returned(delivery, FailureCodec.ReturnCause.STOPPED));
        return ask;
    }

    @Test
    void a_shutdown_does_not_hide_an_attempt_that_may_have_run() {
        ActorSystem stopping = newSystem();
        WriteFailed ambiguous = new WriteFailed("lost");
        CompletableFuture<String> second = new CompletableFuture<>();
        AtomicInteger attempts = new AtomicInteger();
        CompletionStage<String> ask = new RetryingAsk<String>(
                        AskRegistry.of(stopping),
                        LONG,
                        (timeout, send) ->
                                attempts.incrementAndGet() == 1 ? CompletableFuture.failedFuture(ambiguous) : second,
                        null)
                .start();
        await().atMost(LONG).until(() -> attempts.get() == 2);
        TestKit.shutdownActorSystem(stopping);

        second.completeExceptionally(new NotOwner("This node has stopped; nothing was done"));

        assertThat(failureOf(ask)).isSameAs(ambiguous);
    }

    @Test
    void a_shutdown_ends_the_wait_for_a_retry() {
        ActorSystem stopping = newSystem();
        CompletableFuture<String> outcome = new CompletableFuture<>();
        AskRegistry.of(stopping)
                .schedule(
                        Duration.ofHours(1).toNanos(),
                        () -> outcome.complete("retried"),
                        () -> outcome.complete("gave up"));

        TestKit.shutdownActorSystem(stopping);

        assertThat(outcome).succeedsWithin(Duration.ofSeconds(10)).isEqualTo("gave up");
    }

    @Test
    void a_request_is_not_resent_while_its_ask_expires_as_not_applied() {
        RecordingTarget target = new RecordingTarget();
        AtomicReference<PendingAsk<String>> expiring = new AtomicReference<>();
        // A recorder runs after the ask has chosen its failure and before it completes.
        Observers observers = Observers.of(system);
        observers.addRecorder(
                (step, result, nanos, bytes, weight) -> expiring.get().resend());
        ObservedActivity activity = observers.forEntityType("Type").startAsk("id", String.class);
        PendingAsk<String> ask = asks.newAsk(target, "id", String.class, LONG, activity);
        expiring.set(ask);
        ask.setDelivery(new RequestDelivery("Type", "id", "request", ask));
        ask.fail(ReplyStatus.NOT_YET, "too early");

        ask.expire();

        assertThat(activity).isNotNull();
        assertThat(failureOf(ask)).isInstanceOf(target.hasResent ? AskTimeout.class : EntityException.class);
    }

    @Test
    void an_ask_that_expires_while_it_waits_on_this_node_is_not_applied_and_cannot_be_sent() {
        PendingAsk<String> ask = asks.newAsk(new RecordingTarget(), "id", String.class, LONG);
        ask.markWaiting();

        ask.expire();
        ask.markWaiting();

        assertThat(ask.outcomeAfterExpiry()).isEqualTo(RequestOutcome.NOT_APPLIED);
        assertThat(ask.tryEndWaiting()).isFalse();
    }

    @Test
    void an_ask_that_expires_after_its_wait_has_an_unknown_outcome() {
        PendingAsk<String> ask = asks.newAsk(new RecordingTarget(), "id", String.class, LONG);
        ask.markWaiting();
        assertThat(ask.tryEndWaiting()).isTrue();

        ask.expire();

        assertThat(ask.outcomeAfterExpiry()).isEqualTo(RequestOutcome.UNKNOWN);
    }

    @Test
    void an_attempt_that_was_never_sent_does_not_hide_one_that_may_have_run() {
        AskTimeout neverSent = new AskTimeout(
                new AskTimeout.Circumstances("Type [id]", "Request", LONG, "1", null, ""), RequestOutcome.NOT_APPLIED);

        assertThat(failureOf(retry(newTimeout(), neverSent, new UnserializableMessage("ends the retries"))))
                .isInstanceOfSatisfying(
                        AskTimeout.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(RequestOutcome.UNKNOWN));
    }

    @Test
    void a_timeout_of_an_unsent_attempt_has_an_unknown_outcome_after_a_parked_one() {
        AskTimeout neverSent = RequestFailure.withWait(newTimeout(), LONG, RequestOutcome.NOT_APPLIED);

        assertThat(RequestFailure.afterParkedAttempt(neverSent))
                .isInstanceOfSatisfying(
                        AskTimeout.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(RequestOutcome.UNKNOWN));
    }

    private static final class RecordingTarget implements AskTarget {
        private volatile boolean hasResent;

        @Override
        public TypeProtocol protocol() {
            throw new AssertionError("no reply is decoded");
        }

        @Override
        public void resend(RequestDelivery delivery) {
            hasResent = true;
        }

        @Override
        public EntityException timeoutException(PendingAsk<?> ask) {
            return newTimeout();
        }
    }

    private static AskTimeout newTimeout() {
        return new AskTimeout(new AskTimeout.Circumstances("Type [id]", "Request", LONG, "1", null, ""));
    }

    private static CompletionStage<String> retry(Throwable... failures) {
        Queue<Throwable> remaining = new ArrayDeque<>(List.of(failures));
        return new RetryingAsk<String>(
                        asks, LONG, (timeout, send) -> CompletableFuture.failedFuture(remaining.remove()), null)
                .start();
    }

    private static Throwable failureOf(CompletionStage<String> ask) {
        return ask.handle((reply, failure) -> failure).toCompletableFuture().join();
    }
}
