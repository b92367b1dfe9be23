package dev.muster.runtime.api;

import static dev.muster.runtime.api.ShopApi.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.ConfigFactory;
import dev.muster.entityapi.json.ProblemType;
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
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("real-time")
class ApiProblemTest {
    @ParameterizedTest
    @CsvSource({"OVERLOADED, 429", "UNAVAILABLE, 503"})
    void a_parked_request_keeps_its_status_and_has_an_unknown_outcome(FailureReason reason, int status) {
        ApiProblem problem = ApiProblem.ofSent(EntityException.of(reason, RequestOutcome.UNKNOWN, "secret"));

        assertThat(problem.toJson())
                .contains("\"status\":" + status, "\"outcome\":\"unknown\"")
                .doesNotContain("secret", "Try again");
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"TIMEOUT", "KEY_REUSED"})
    void a_failed_query_keeps_its_status_and_had_no_effect(FailureReason reason) {
        EntityException failure = EntityException.of(reason, RequestOutcome.UNKNOWN, "no");

        ApiResponse response =
                ApiProblem.ofSent(failure, ApiProblem.Effects.NONE, Map.of()).toResponse();

        assertThat(response.status())
                .isEqualTo(ApiProblem.ofSent(failure).toResponse().status());
        assertThat(ShopApi.bodyOf(response).toString())
                .contains("not-applied")
                .doesNotContain("may have", "Idempotency-Key");
    }

    @Test
    void a_key_that_a_query_reuses_may_have_taken_effect() {
        EntityException failure = EntityException.of(FailureReason.KEY_REUSED, RequestOutcome.UNKNOWN, "secret");

        assertThat(ApiProblem.ofSent(failure, ApiProblem.Effects.NONE, Map.of()).toJson())
                .contains("\"outcome\":\"unknown\"")
                .doesNotContain("secret");
    }

    @Test
    void a_query_whose_reply_is_dropped_had_no_effect() {
        ApiProblem dropped = new ApiProblem(ProblemType.TIMEOUT, "The request may have taken effect.");

        assertThat(ApiProblem.ofSent(dropped, ApiProblem.Effects.NONE, Map.of()).toJson())
                .contains("not-applied")
                .doesNotContain("taken effect");
    }

    @Test
    void a_detail_is_escaped_for_a_page() {
        assertThat(ApiProblem.invalid("</script>\n").toJson()).contains("\\u003c/script>\\u000a");
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 401, 408, 410, 429, 500, 503})
    void a_rejection_cannot_have_a_status_that_means_something_else(int status) {
        assertThatIllegalArgumentException().isThrownBy(() -> new Api().rejectionStatus("gone", status));
    }

    @Test
    void a_code_has_only_one_status() {
        Api api = new Api().rejectionStatus("gone", 404).rejectionStatus("gone", 404);

        assertThatIllegalArgumentException().isThrownBy(() -> api.rejectionStatus("gone", 422));
    }

    @Test
    void the_openapi_document_lists_a_code_under_its_status() throws IOException {
        ApiDefinition definition = ApiDefinition.create(
                List.of(ShopApi::expose, api -> api.rejectionStatus("too-full", 422)),
                ConfigFactory.load(),
                ShopApi.PROTOCOL);

        JsonNode document = new ObjectMapper().readTree(OpenApiDocument.generate(definition));

        assertThat(document.at("/components/responses/Problem422/description").asText())
                .contains("`too-full`");
        assertThat(document.at("/components/schemas/Problem/properties").has("code"))
                .isTrue();
    }

    @Test
    void each_failure_of_an_ask_has_its_problem_type_and_hides_its_message() {
        Map.<Throwable, ProblemType>of(
                        new Overloaded("secret"), ProblemType.OVERLOADED,
                        new NotOwner("secret"), ProblemType.UNAVAILABLE,
                        new RequestForgotten("secret"), ProblemType.KEY_EXPIRED,
                        new WriteFailed("secret"), ProblemType.WRITE_FAILED,
                        new EntityFailed("secret"), ProblemType.ENTITY_FAILED,
                        new UnserializableMessage("secret"), ProblemType.UNSERIALIZABLE,
                        new AssertionError("secret"), ProblemType.ENTITY_FAILED)
                .forEach((failure, type) -> assertProblem(
                        ApiProblem.ofSent(new CompletionException(failure)).toResponse(), type));
    }

    @Test
    void the_outcome_is_unknown_exactly_if_the_request_may_have_run() {
        assertThat(Arrays.stream(ProblemType.values()).filter(ProblemType::isOutcomeUnknown))
                .containsExactlyInAnyOrder(
                        ProblemType.KEY_EXPIRED,
                        ProblemType.KEY_REUSED,
                        ProblemType.ENTITY_FAILED,
                        ProblemType.UNSERIALIZABLE,
                        ProblemType.WRITE_FAILED,
                        ProblemType.TIMEOUT);
    }

    @Test
    void the_manual_lists_exactly_the_problem_types() throws IOException {
        List<String> documented = Files.readAllLines(Path.of("../docs/reference/http-api.md")).stream()
                .dropWhile(line -> !line.startsWith("| Type | Status | Outcome |"))
                .skip(2)
                .takeWhile(line -> line.startsWith("|"))
                .map(line ->
                        line.replaceFirst("^\\| `(.+?)` \\| (\\d+) \\| `(.+?)` \\|.*", "urn:muster:problem:$1 $2 $3"))
                .toList();

        assertThat(documented)
                .isEqualTo(Arrays.stream(ProblemType.values())
                        .map(type -> type.uri() + " " + type.status() + " " + type.outcome())
                        .toList());
    }

    @Test
    void an_undone_run_is_applied() {
        String document = ApiProblem.ofSent(RequestRejected.withCode("sold-out", "no", RequestOutcome.APPLIED))
                .toJson();

        assertThat(document).contains("\"outcome\":\"applied\"", "\"detail\":\"no\"");
    }
}
