package dev.muster.runtime.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.client.RequestJson;
import dev.muster.runtime.api.ShopApi.Till;
import dev.muster.sharding.EntityFailed;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RequestParserTest {
    private static final String JDK = "Java-http-client/17";

    private final Operation query = Operation.of(
            new Api.Exposure(Till.class, Till.GetBelow.class, true),
            RequestJson.of(Till.class, Till.GetBelow.class),
            Map.of());

    @ParameterizedTest
    @ValueSource(
            strings = {"", ";", " ; Charset=UTF8", "; charset=utf-8; v=1", ";v=\"a;charset=x\\\"\";charset=\"utf-8\""})
    void json_may_have_any_parameters(String parameters) {
        assertThat(RequestParser.isJsonInUtf8("application/json" + parameters)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "p",
                "; v=1; charset=utf-16",
                "; charset=utf-8; charset=latin1",
                "; v=\"",
                "; v",
                ", text/plain",
                ";v=1,text/plain"
            })
    void another_type_or_charset_is_not_json(String suffix) {
        assertThat(RequestParser.isJsonInUtf8("application/json" + suffix)).isFalse();
    }

    @Test
    void a_long_content_type_needs_no_deep_stack() {
        String header = "application/json" + ";a=b".repeat(20_000) + ";v=\"" + "x\\y".repeat(20_000) + "\"";

        assertThat(RequestParser.isJsonInUtf8(header)).isTrue();
    }

    @Test
    void a_field_of_a_watched_query_is_refused_as_a_parameter() {
        assertThatThrownBy(() -> query.readWatchedQuery("_=1&limit=3")).hasMessageContaining("?request={\"limit\":");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "_=17&access_token=a=b&=&", "request=%7B%7D&limit=3"})
    void other_parameters_of_a_watch_are_ignored(String rawQuery) {
        assertThat(query.readWatchedQuery(rawQuery)).isEqualTo(RequestParser.readWatchedQuery(rawQuery));
    }

    @Test
    void only_a_caller_that_accepts_problems_gets_the_outcome_not_applied_for_a_query() {
        assertThat(outcomeFor("User-Agent", JDK, "Muster-Timeout-Ms", "1")).contains("unknown");
        assertThat(outcomeFor("User-Agent", "billing/1.0", "Upgrade", "h2c"))
                .contains("unknown")
                .doesNotContain("taken effect");
        assertThat(outcomeFor("Accept", "text/event-stream")).contains("unknown");
        assertThat(outcomeFor("Accept", "application/json, application/problem+json"))
                .contains("not-applied");
    }

    private String outcomeFor(String... headers) {
        return query.forCaller(ShopApi.caller(headers))
                .toProblem(new EntityFailed("no"))
                .toJson();
    }
}
