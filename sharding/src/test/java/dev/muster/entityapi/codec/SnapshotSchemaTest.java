package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import dev.muster.entityapi.protocol.SnapshotSchema;
import dev.muster.entityapi.protocol.SnapshotSchema.ComponentMatch;
import dev.muster.entityapi.protocol.SnapshotSchema.Usability;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Wire;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SnapshotSchemaTest {
    private static final TypeProtocol CART = TestProtocols.of(EntityType.of(Cart.class, Cart::new));
    private static final SnapshotSchema FORM = CART.snapshotSchema();
    private static final JsonMapper JSON = JsonMapper.builder()
            .enable(JsonReadFeature.ALLOW_UNQUOTED_FIELD_NAMES, JsonReadFeature.ALLOW_SINGLE_QUOTES)
            .build();

    /** The fingerprint is stored with each snapshot. If it changes, all entities are rebuilt from their events. */
    @Test
    void the_fingerprint_of_a_schema_is_stable() {
        assertThat(FORM.fingerprint()).isEqualTo("2-c6c1cbce");
    }

    @Test
    void the_apply_version_is_part_of_the_protocol_lines() {
        assertThat(CART.protocolLines()).contains("Cart apply 2");
        assertThat(CART.schema().lines()).contains("Cart apply 2");
        assertThat(TestProtocols.of(EntityType.of(VersionedCodecTest.Purse.class, VersionedCodecTest.Purse::new))
                        .protocolLines())
                .as("so that the hash of a protocol that says nothing of it stays")
                .noneMatch(line -> line.contains(" apply "));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "as it is             | {lines:[{name:'a',price:{cents:1}}],rates:{x:{@type:'Fixed',cents:1}}}  | EXACT",
                "without elements     | {lines:[],rates:{}}                                                 | EXACT",
                "null                 | {lines:null,rates:null}                                             | EXACT",
                "one more             | {lines:[],rates:{},note:'a'}                                          | EXTRA",
                "one more in a list   | {lines:[{name:'a',price:{cents:1,tax:1}}],rates:{}}                   | EXTRA",
                "one less             | {lines:[]}                                                          | MISSING",
                "one less in a list   | {lines:[{name:'a',price:{cents:1}},{name:'a'}],rates:{},note:'a'}         | MISSING",
                "one less in a map    | {lines:[],rates:{x:{@type:'Fixed'}}}                                  | MISSING",
                "an unknown member    | {lines:[],rates:{x:{@type:'Free'}}}                                   | MISSING",
                "a number for a record| {lines:[{name:'a',price:1}],rates:{}}                                 | MISSING"
            })
    void components_are_compared_at_every_nesting_level(String name, String value, ComponentMatch found)
            throws IOException {
        assertThat(FORM.matchOf(new EncodedValue("Cart@2", cbor(value)))).isEqualTo(found);
    }

    @ParameterizedTest(name = "{0} {1} {2}")
    @CsvSource(
            nullValues = "none",
            value = {
                "Cart@2, present, whole, USABLE",
                "Cart@2, 2-00000000, whole, ONLY_IF_EVENTS_DELETED",
                "Cart@2, 2-00000000, less, UNUSABLE",
                "Cart@2, 1-00000000, whole, UNUSABLE",
                "Cart@2, none, whole, UNUSABLE",
                "Cart, 2-00000000, earlier, USABLE_AFTER_UPCAST",
                "Cart, 1-00000000, earlier, ONLY_IF_EVENTS_DELETED",
                "Cart, none, earlier, ONLY_IF_EVENTS_DELETED",
                "Cart, 2-00000000, less, ONLY_IF_EVENTS_DELETED",
                "Cart@3, 2-00000000, whole, UNUSABLE"
            })
    void snapshot_usability_depends_on_version_fingerprint_and_components(
            String form, @Nullable String mark, String content, Usability usability) throws IOException {
        String value = switch (content) {
            case "whole" -> "{lines:[],rates:{}}";
            case "earlier" -> "{names:[]}";
            default -> "{}";
        };

        assertThat(FORM.usabilityOf(
                        new EncodedValue(form, cbor(value)), "present".equals(mark) ? FORM.fingerprint() : mark))
                .isEqualTo(usability);
    }

    private static Cbor cbor(String json) throws IOException {
        return new Cbor(new CBORMapper().writeValueAsBytes(JSON.readTree(json)));
    }

    @Wire("Cart")
    public static final class Cart extends EventSourcedEntity<Cart, Cart.Content, Cart.Changed> {
        public record Change() implements Request<Cart, Void> {}

        public record Changed() {}

        @Wire(version = 2)
        public record Content(List<Line> lines, Map<String, Rate> rates) {}

        public record FirstContent(List<String> names) {}

        public record Line(String name, Price price) {}

        public record Price(long cents) {}

        public sealed interface Rate permits Fixed {}

        public record Fixed(long cents) implements Rate {}

        public Cart() {
            super(new Content(List.of(), Map.of()));
            applyVersion(2);
            upcastState(FirstContent.class, old -> new Content(List.of(), Map.of()));
            on(Change.class, change -> persist(new Changed()).thenDone());
        }

        @Override
        protected Content apply(Content state, Changed event) {
            return state;
        }
    }
}
