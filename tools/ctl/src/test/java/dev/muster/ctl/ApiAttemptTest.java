package dev.muster.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("extended")
class ApiAttemptTest {
    @ParameterizedTest
    @ValueSource(ints = {400, 403, 404, 409, 422})
    void a_rejection_is_a_failure_with_its_code_whatever_its_status(int status) {
        assertThat(attempt("rejected", status, ",\"code\":\"gone\""))
                .isEqualTo(new ApiAttempt(CtlExitCode.FAILURE, "rejected (gone): No.", false));
    }

    @ParameterizedTest
    @CsvSource({"entity-failed, 500, FAILURE", "timeout, 504, UNAVAILABLE"})
    void a_failed_query_has_no_unknown_outcome(String type, int status, CtlExitCode expected) {
        assertThat(attempt(type, status, "").exitCode()).isEqualTo(expected);
    }

    private static ApiAttempt attempt(String type, int status, String members) {
        String document =
                "{\"type\":\"urn:muster:problem:%s\",\"status\":%d,\"detail\":\"No.\",\"outcome\":\"not-applied\"%s}"
                        .formatted(type, status, members);
        return ApiAttempt.ofResponse("url", status, "application/problem+json", true, document.getBytes(UTF_8));
    }
}
