package dev.muster.spring.problem;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.muster.crdt.Level;
import dev.muster.crdt.LevelNotReached;
import dev.muster.crdt.NotCaughtUp;
import dev.muster.crdt.RightsNotReceived;
import dev.muster.crdt.TooLarge;
import dev.muster.crdt.WrongType;
import dev.muster.runtime.coordination.NotAcquired;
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
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.WriteFailed;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.BeanUtils;

@Tag("extended")
class ProblemTest {
    private static final String SECRET = "10.0.0.5:7355";

    static List<Arguments> failures() throws NoSuchMethodException {
        var timeout = new AskTimeout.Circumstances("Cart [a]", "Add", Duration.ofSeconds(5), "1", SECRET, "");
        var notAcquired = BeanUtils.instantiateClass(NotAcquired.class.getDeclaredConstructor(String.class), SECRET);
        return List.of(
                arguments(new RequestRejected("sold out", new IOException(SECRET)), 409, "not-applied"),
                arguments(new NotCaughtUp(1, 2, true), 409, "not-applied"),
                arguments(new TooLarge(SECRET, 2, 1), 413, "not-applied"),
                arguments(new WrongType(SECRET, "set", "map"), 500, "not-applied"),
                arguments(new Overloaded(SECRET), 503, "not-applied"),
                arguments(new NotOwner(SECRET), 503, "not-applied"),
                arguments(EntityException.of(FailureReason.OVERLOADED, RequestOutcome.UNKNOWN, SECRET), 503, "unknown"),
                arguments(
                        EntityException.of(FailureReason.UNAVAILABLE, RequestOutcome.UNKNOWN, SECRET), 503, "unknown"),
                arguments(notAcquired, 503, "not-applied"),
                arguments(new NotCaughtUp(1, 2, false), 503, "not-applied"),
                arguments(new RightsNotReceived(SECRET, 1, 2), 503, "not-applied"),
                arguments(new RequestForgotten(SECRET), 410, "unknown"),
                arguments(new EntityFailed(SECRET), 500, "unknown"),
                arguments(new UnserializableMessage(SECRET), 500, "unknown"),
                arguments(new WriteFailed(SECRET), 502, "unknown"),
                arguments(new AskTimeout(timeout), 504, "unknown"),
                arguments(new LevelNotReached(Level.STORED, 1, 2), 504, "unknown"));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void a_failure_has_a_status_and_an_outcome_and_reveals_no_internals(Exception failure, int status, String outcome)
            throws IOException {
        Problem problem = Problem.of(new CompletionException(new ExecutionException(failure)));

        JsonNode body = new ObjectMapper().readTree(problem.body());
        assertThat(body.path("status").asInt()).isEqualTo(status);
        assertThat(body.path("outcome").asText()).isEqualTo(outcome);
        assertThat(new String(problem.body(), UTF_8)).doesNotContain(SECRET, "dev.muster");
        assertThat(problem.headers().containsKey("Retry-After")).isEqualTo(status == 503);
    }

    @Test
    void every_kind_of_entity_exception_is_covered() throws NoSuchMethodException {
        List<Class<?>> covered = failures().stream()
                .<Class<?>>map(row -> row.get()[0].getClass())
                .toList();

        assertThat(covered).contains(EntityException.class.getPermittedSubclasses());
    }

    @Test
    void an_application_exception_is_not_mapped_whatever_its_cause() {
        assertThat(Problem.of(new IllegalStateException(new Overloaded("full"))))
                .isNull();
    }

    @Test
    void the_reason_of_a_rejection_stays_text_and_is_bounded() throws IOException {
        String reason = "\"ä\n" + "x".repeat(2000);

        JsonNode body = new ObjectMapper()
                .readTree(Problem.of(new RequestRejected(reason)).body());

        assertThat(body.path("detail").asText()).isEqualTo(reason.substring(0, 1000));
    }

    @Test
    void the_status_that_a_workflow_appends_to_a_rejection_is_withheld() {
        var status = new WorkflowStatus(WorkflowStatus.Phase.STUCK, "charge", Instant.EPOCH, SECRET);

        Problem problem = Problem.of(new RequestRejected("Order [1] is not over: " + status));

        assertThat(problem.detail()).isEqualTo("Order [1] is not over");
    }
}
