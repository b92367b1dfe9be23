package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class EntityExceptionTest {
    private static final String SECRET = "10.0.0.5:7355";

    static List<EntityException> failures() {
        return List.of(
                new RequestForgotten(SECRET),
                new Overloaded(SECRET),
                new NotOwner(SECRET),
                new EntityFailed(SECRET),
                new UnserializableMessage(SECRET),
                new WriteFailed(SECRET));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void the_reason_determines_the_class(EntityException failure) {
        assertThat(EntityException.of(failure.reason(), RequestOutcome.APPLIED, "text"))
                .hasSameClassAs(failure)
                .hasMessage("text")
                .matches(created -> created.outcome() == RequestOutcome.APPLIED);
    }

    @ParameterizedTest
    @MethodSource("failures")
    void the_safe_message_reveals_no_internals(EntityException failure) {
        assertThat(failure.safeMessage()).isNotBlank().doesNotContain(SECRET);
    }

    @Test
    void the_safe_message_of_a_rejection_omits_the_status_of_a_workflow() {
        WorkflowStatus status = new WorkflowStatus(WorkflowStatus.Phase.STUCK, "charge", Instant.EPOCH, SECRET);

        assertThat(new RequestRejected("Order [1] is not over: " + status).safeMessage())
                .isEqualTo("Order [1] is not over");
    }

    @Test
    void a_rejection_that_only_resembles_the_status_of_a_workflow_stays_whole() {
        String reason = "unknown field: WorkflowStatus[3] is not allowed";

        assertThat(new RequestRejected(reason).safeMessage()).isEqualTo(reason);
    }
}
