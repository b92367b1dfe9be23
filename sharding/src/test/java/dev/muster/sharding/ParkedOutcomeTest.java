package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A request whose handler has run and deferred its reply never ends as not applied. */
@SuppressWarnings("FutureReturnValueIgnored") // Some requests only set the scene.
class ParkedOutcomeTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    /** Leaves time for the request to return to its caller, but not for another attempt. */
    private static final Duration JUST_BEFORE_TIMEOUT = TIMEOUT.minusMillis(90);

    private final ClusterKit app = ClusterKit.of(ClusterKit.application().entity(Desk.class, Desk::new), 1);
    private final EntityRef<Desk> desk = app.entity(Desk.class, "d");

    static final class Desk extends DurableEntity<Desk, Integer> {
        record Park() implements Request<Desk, Integer> {}

        record Crash() implements Request<Desk, Void> {}

        private final Waiting<Integer> waiting = new Waiting<>();

        Desk() {
            super(0);
            on(Park.class, park -> replyLater(waiting));
            on(Crash.class, crash -> {
                throw new IllegalStateException("broken");
            });
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_outcome_is_unknown_if_the_entity_stops_too_late_for_a_retry(boolean hasKey) {
        CompletionStage<Integer> parked =
                hasKey ? desk.once("k").ask(new Desk.Park(), TIMEOUT) : desk.ask(new Desk.Park(), TIMEOUT);
        app.advance(JUST_BEFORE_TIMEOUT);

        desk.tell(new Desk.Crash());

        EntityException failure = failureOf(parked);
        assertThat(failure).isInstanceOf(NotOwner.class).hasMessageNotContaining("nothing was done");
        assertThat(failure.outcome()).isEqualTo(RequestOutcome.UNKNOWN);
    }

    @Test
    void the_outcome_is_unknown_if_newer_requests_displace_it() {
        CompletionStage<Integer> oldest = desk.ask(new Desk.Park(), Duration.ofMinutes(1));
        app.advance(TIMEOUT);

        for (int newer = 0; newer < 1000; newer++) {
            desk.ask(new Desk.Park(), Duration.ofMinutes(1));
        }

        EntityException failure = failureOf(oldest);
        assertThat(failure).isInstanceOf(Overloaded.class);
        assertThat(failure.outcome()).isEqualTo(RequestOutcome.UNKNOWN);
    }

    private EntityException failureOf(CompletionStage<Integer> ask) {
        return (EntityException) app.await(ask.handle((reply, failure) -> failure));
    }
}
