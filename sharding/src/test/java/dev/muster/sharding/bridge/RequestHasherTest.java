package dev.muster.sharding.bridge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.RequestFingerprint;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.protocol.UpcastRegistry;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestHasherTest {
    abstract static class Cart extends DurableEntity<Cart, String> {
        Cart() {
            super("");
        }
    }

    record Add(long count, Set<String> tags) implements Request<Cart, Void> {}

    @Wire("Add")
    record WithNote(long count, Set<String> tags, Optional<String> note) implements Request<Cart, Void> {}

    @Wire(value = "Add", version = 2)
    record Add2(long amount) implements Request<Cart, Void> {}

    /** The decoded requests differ, as they do if a default depends on the time. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{\"a\":1,\"b\":{\"c\":2,\"d\":3}} | { \"b\": {\"d\": 3, \"c\": 2}, \"a\": 1 }",
                "{\"a\":100} | {\"a\":1.00e2}",
                "{\"a\":\"x\"} | {\"\\u0061\":\"\\u0078\"}",
                "{} | ''",
                "{\"a\":1e99999999999} | {\"a\":1e99999999999}"
            })
    void equal_json_matches_whatever_it_decodes_to(String first, String second) {
        assertThat(hash("Add", first, add(1)).conflictsWith(hash("Add", second, add(2))))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{\"a\":1} | {\"a\":2}",
                "{\"a\":[1,2]} | {\"a\":[2,1]}",
                "{\"a\":[1,2]} | {\"a\":[12]}",
                "{\"a\":[[1],2]} | {\"a\":[[1,2]]}",
                "{\"a\":[\"x\",\"y\"]} | {\"a\":[\"xy\"]}",
                "{\"a\":null} | {}",
                "{\"a\":9007199254740993} | {\"a\":9007199254740992}"
            })
    void other_json_that_decodes_to_another_request_conflicts(String first, String second) {
        assertThat(hash("Add", first, add(1)).conflictsWith(hash("Add", second, add(2))))
                .isTrue();
    }

    @Test
    void equal_requests_match_whatever_their_json_is() {
        RequestFingerprint first = hash("Add", "{\"tags\":[\"a\",\"b\"]}", add(1, "a", "b"));

        assertThat(first.conflictsWith(hash("Add", "{\"tags\":[\"b\",\"a\"]}", add(1, "b", "a"))))
                .isFalse();
    }

    @Test
    void an_added_empty_component_does_not_change_a_request() {
        RequestFingerprint before = hash("Add", "{\"count\":1}", add(1));
        Object after = new WithNote(1, Set.of(), Optional.empty());

        assertThat(before.conflictsWith(hash("Add", "{\"count\":1,\"note\":null}", after)))
                .isFalse();
    }

    @Test
    void a_legacy_body_is_still_compared_after_a_release_that_upcasts_it() {
        RequestFingerprint before = hash("Add", "{\"count\":1}", add(1));

        assertThat(before.conflictsWith(hash("Add", "{\"count\":1}", new Add2(1))))
                .isFalse();
        assertThat(before.conflictsWith(hash("Add", "{\"count\":2}", new Add2(2))))
                .isTrue();
    }

    @Test
    void two_versions_are_compared_after_the_upcast() {
        RequestFingerprint legacy = hash("Add", "{\"count\":1}", new Add2(1));

        assertThat(legacy.conflictsWith(hash("Add@2", "{\"amount\":1}", new Add2(1))))
                .isFalse();
        assertThat(legacy.conflictsWith(hash("Add@2", "{\"amount\":2}", new Add2(2))))
                .isTrue();
    }

    @Test
    void requests_without_a_common_version_count_as_equal() {
        RequestFingerprint before = hash("Add", "{\"count\":1}", add(1));

        assertThat(before.conflictsWith(hash("Add@2", "{\"amount\":1}", new Add2(1))))
                .isFalse();
    }

    @Test
    void the_stored_form_never_changes() {
        RequestFingerprint fingerprint = hash("Add", "{\"count\":10,\"tags\":[\"a\"]}", add(10, "a"));

        assertThat(fingerprint)
                .isEqualTo(new RequestFingerprint(
                        new RequestFingerprint.Hash(0x00010081, 0x3c839b033e4679e7L),
                        new RequestFingerprint.Hash(0x00010081, 0x4ec2b1a932a3c82dL)));
    }

    private static Add add(long count, String... tags) {
        return new Add(count, new LinkedHashSet<>(List.of(tags)));
    }

    private static RequestFingerprint hash(String sentName, String json, Object request) {
        TypeProtocol protocol = new TypeProtocol(Cart.class, Set.of(request.getClass()), new UpcastRegistry());
        return RequestHasher.fingerprint(protocol, sentName, json.getBytes(UTF_8), request);
    }
}
