package dev.muster.sharding;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import dev.muster.entityapi.client.RequestJson;
import dev.muster.entityapi.codec.JsonEncoder;
import dev.muster.entityapi.spi.Redaction;
import dev.muster.sharding.Scripted.Harness;
import dev.muster.sharding.Scripted.Note;
import dev.muster.sharding.Scripted.Plan;
import dev.muster.sharding.Scripted.Service;
import dev.muster.workflows.saga.WorkflowState;
import java.io.IOException;
import java.io.StringWriter;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** Tests which reasons of a workflow reach callers outside the application. */
class ExposedReasonsTest {
    private final Service bank = new Service();

    /** Nothing in its text shows that it is an exception. */
    @SuppressWarnings("OverrideThrowableToString") // Some libraries do.
    private static final class Disguised extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Disguised() {
            this("secret");
        }

        Disguised(String text) {
            super(text);
        }

        @Override
        public String toString() {
            return String.valueOf(getMessage());
        }
    }

    private static String jsonOf(WorkflowStatus status) {
        return new String(
                RequestJson.of(Scripted.class, Scripted.status().getClass()).writeReply(status), UTF_8);
    }

    private Harness undoneBy(Throwable failure) {
        Harness flow = new Harness(
                w -> w.calling("charge", bank).retry(1, ofSeconds(1)).noEffectOn(Disguised.class));
        bank.last().completeExceptionally(failure);
        flow.kit.advance(ofSeconds(1));
        return flow;
    }

    @Test
    void the_exception_of_a_call_that_is_retried_is_hidden() {
        Harness flow = new Harness(w -> w.calling("charge", bank));

        bank.last().completeExceptionally(new Disguised());
        flow.kit.advance(ofSeconds(1));

        assertThat(flow.status().detail()).isEqualTo("secret");
        assertThat(jsonOf(flow.status())).contains("\"reason\":\"\"");
    }

    @Test
    void the_exception_that_has_undone_a_workflow_is_hidden_whatever_its_text() {
        WorkflowStatus status = undoneBy(new Disguised()).status();

        assertThat(status.detail()).contains("secret");
        assertThat(jsonOf(status)).contains(Redaction.UNDONE).doesNotContain("secret");
    }

    @Test
    void an_exception_is_hidden_in_a_state_from_an_earlier_version() {
        Harness flow = undoneBy(new Disguised());
        WorkflowState<?> state = (WorkflowState<?>) flow.kit.state();

        flow.kit.restartFromState(
                new WorkflowState<>(new Plan(""), null, 0, state.progress(), null, null, null, null, false, 0, null));

        assertThat(jsonOf(flow.status())).contains(Redaction.UNDONE).doesNotContain("secret");
    }

    @Test
    void an_exception_is_hidden_in_a_status_from_an_earlier_version() {
        WorkflowStatus status = new WorkflowStatus(
                WorkflowStatus.Phase.UNDONE, "", Instant.EPOCH, "[pay/card] java.net.ConnectException: secret");

        assertThat(jsonOf(status)).contains(Redaction.UNDONE).doesNotContain("secret");
    }

    @Test
    void a_rejection_is_shown() {
        Harness flow = undoneBy(new RequestRejected("declined"));

        assertThat(jsonOf(flow.status())).contains("\"reason\":\"declined\"");
    }

    @Test
    void the_text_of_an_undo_is_shown() {
        Harness flow = new Harness(w -> w.waitFor("review", Note.class));

        flow.kit.ask(Scripted.undo("canceled"));

        assertThat(jsonOf(flow.status())).contains("\"reason\":\"canceled\"");
    }

    @Test
    void a_missed_deadline_is_shown() {
        Harness flow = new Harness(w -> w.waitFor("review", Note.class).within(ofSeconds(5)));

        flow.advanceHours(1);

        assertThat(jsonOf(flow.status())).contains("was not done in time");
    }

    @Test
    void the_reason_and_the_text_of_a_status_are_safe_to_show() {
        Harness retried = new Harness(w -> w.calling("charge", bank));
        bank.last().completeExceptionally(new Disguised());
        WorkflowStatus running = retried.status();
        WorkflowStatus undone = undoneBy(new Disguised()).status();

        assertThat(running.reason()).isEmpty();
        assertThat(undone.reason()).isEqualTo(Redaction.UNDONE);
        assertThat(running + " " + undone).doesNotContain("secret");
        assertThat(undoneBy(new RequestRejected("declined")).status().reason()).isEqualTo("declined");
    }

    @Test
    void the_json_of_the_history_quotes_no_exception() throws IOException {
        WorkflowDetails details = undoneBy(new Disguised("Bank$Down: secret"))
                .kit
                .ask(Scripted.describeRun())
                .reply();
        StringWriter json = new StringWriter();

        try (JsonGenerator out = new JsonFactory().createGenerator(json)) {
            JsonEncoder.write(out, details);
        }

        assertThat(details.history()).anyMatch(event -> event.text().contains("secret"));
        assertThat(details.toString()).doesNotContain("secret");
        assertThat(json.toString()).contains("charge").doesNotContain("secret");
    }
}
