package dev.muster.runtime.web;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ErrorResponsesTest {
    private static final WebRequest REQUEST = new WebRequest("GET", "/", Map.of(), Map.of(), "");

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "TIMEOUT")
    void a_failure_without_a_code_is_an_internal_error_unless_it_is_an_overload(FailureReason reason) {
        WebResponse response = ErrorResponses.WITHOUT_NODE.of(
                EntityException.of(reason, RequestOutcome.NOT_APPLIED, "secret"), REQUEST, false);

        assertThat(response.status()).isEqualTo(reason == FailureReason.OVERLOADED ? 503 : 500);
        assertThat(new String(response.body(), UTF_8)).doesNotContain("secret", "outcome");
    }

    @Test
    void a_rejection_with_a_code_is_a_conflict_unless_its_code_is_mapped() {
        Throwable thrown = new CompletionException(RequestRejected.withCode("not-found", "No such order."));

        WebResponse response = ErrorResponses.WITHOUT_NODE.of(thrown, REQUEST, false);

        assertThat(response.status()).isEqualTo(409);
        assertThat(new String(response.body(), UTF_8)).contains("\"code\":\"not-found\"", "No such order.");
        assertThat(new ErrorResponses(Map.of("not-found", 404), () -> false)
                        .of(thrown, REQUEST, false)
                        .status())
                .isEqualTo(404);
    }
}
