package dev.muster.entityapi.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Message;
import com.google.protobuf.Struct;
import com.google.protobuf.Timestamp;
import com.google.protobuf.Value;
import dev.muster.entityapi.codec.ExistingClasses.Address;
import dev.muster.entityapi.codec.ExistingClasses.Customer;
import dev.muster.entityapi.codec.ExistingClasses.Money;
import dev.muster.entityapi.codec.ExistingClasses.MoneyValue;
import dev.muster.entityapi.codec.ExistingClasses.Parcel;
import dev.muster.entityapi.codec.ExistingClasses.Pile;
import dev.muster.entityapi.codec.ExistingClasses.Quantity;
import dev.muster.entityapi.codec.ExistingClasses.Sku;
import dev.muster.entityapi.json.InvalidJsonException;
import dev.muster.entityapi.json.JsonCodec;
import dev.muster.sharding.Conversion;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.Request;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.WireBean;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.AbstractMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class ConversionsTest {
    record Seat(String row, int number) implements Comparable<Seat> {
        @Override
        public int compareTo(Seat other) {
            return Integer.compare(number, other.number);
        }
    }

    sealed interface Payment {}

    record Cash(Money money) implements Payment {}

    @WireBean
    static final class Card implements Payment {
        public String number;
    }

    record Box<T>(T content) {}

    record Mixed(
            Money money,
            Optional<Path> path,
            List<Pattern> patterns,
            Map<Sku, Quantity> stock,
            Parcel parcel,
            Pile<Payment> payments,
            Map<Money, Payment> byAmount,
            Timestamp at,
            ObjectNode extra) {}

    record Seating(
            SortedMap<Seat, String> sorted, List<Map<Seat, Payment>> nested, Box<Optional<Map<Seat, Long>>> boxed) {}

    private static final String MIXED = """
            {"money":{"cents":5,"currency":"EUR"},"path":"a","patterns":["x+"],"stock":{"tea":{"amount":2}},\
            "parcel":{"sent":"2030-01-31T09:30:00Z"},"payments":[{"@type":"Card","number":"4"}],\
            "byAmount":[{"key":{"cents":1,"currency":"EUR"},"value":{"@type":"Cash","money":{"cents":2,"currency":"EUR"}}}],\
            "at":"CAc=","extra":{"z":[1.5,0.10,9007199254740993,null],"a":true}}""";

    @Test
    void every_kind_of_class_survives_json_and_storage() {
        TypeCodec codec = TypeCodec.of(Mixed.class);
        JsonCodec json = new JsonCodec(codec);

        Mixed copy = (Mixed) codec.decode(codec.encodeForStorage(json.readStrictly(MIXED.getBytes(UTF_8))));

        assertThat(copy.at().getSeconds()).isEqualTo(7);
        assertThat(copy.path()).contains(Path.of("a"));
        assertThat(new String(json.write(copy, JsonDirection.REPLY), UTF_8)).isEqualTo(MIXED);
        assertThat(codec.encodesTo(copy, codec.encode(copy))).isTrue();
    }

    @Test
    void a_converted_class_has_the_bytes_and_the_schema_of_its_supported_type() {
        TypeCodec money = TypeCodec.of(Money.class);
        TypeCodec value = TypeCodec.of(MoneyValue.class);

        assertThat(money.encodeForStorage(new Money(5))).isEqualTo(value.encode(new MoneyValue(5, "EUR")));
        assertThat(money.describeSchema()).isEqualTo(value.describeSchema());
        assertThat(money.isMutable()).isTrue();
    }

    @Test
    void a_bean_is_described_as_a_record_with_the_names_of_its_mapper() {
        assertThat(TypeCodec.of(Customer.class).describeSchema())
                .contains(
                        "record Customer(active: boolean, address: Address, fullName: String, id: Long, session: String, tags: List<String>)")
                .contains("record Address(zip_code: String)");
    }

    @Test
    void default_typing_in_the_mapper_neither_writes_nor_reads_a_class_name() {
        TypeCodec codec = TypeCodec.of(Address.class);
        Address address = new Address();
        address.zipCode = "10115";

        assertThat(WireCodec.readTree(codec.encode(address).bytes()))
                .hasToString("{\"@=\":null,\"zip_code\":\"10115\"}");
        assertThatThrownBy(() -> read(Address.class, "[\"java.lang.Thread\",{}]"))
                .isInstanceOf(InvalidJsonException.class);
    }

    @Test
    void a_missing_property_keeps_its_default_and_a_null_one_stays_null() {
        TypeCodec codec = TypeCodec.of(Customer.class);
        Customer withoutTags = new Customer();
        withoutTags.setTags(null);

        assertThat(read(Customer.class, "{}").getTags()).isEmpty();
        assertThat(((Customer) codec.decode(codec.encodeForStorage(withoutTags))).getTags())
                .isNull();
        assertThat(((Customer) codec.decode(CanonicalEncoding.encode(codec, withoutTags))).getTags())
                .isNull();
        assertThat(new String(new JsonCodec(codec).write(withoutTags, JsonDirection.REQUEST), UTF_8))
                .isEqualTo("{\"active\":false,\"tags\":null}");
    }

    @Test
    void a_field_outside_the_properties_of_a_bean_is_stored_unless_it_is_transient() {
        Customer customer = new Customer();
        customer.cachedHash = 7;
        customer.session = "s";
        TypeCodec codec = TypeCodec.of(Customer.class);

        Customer copy = (Customer) codec.decode(codec.encodeForStorage(customer));

        assertThat(copy.session).isEqualTo("s");
        assertThat(copy.cachedHash).isZero();
    }

    @Test
    void a_subclass_that_would_be_read_as_the_declared_class_is_refused() {
        assertRefused(Customer.class, new Customer() {}, "extends a bean");
        assertRefused(Route.class, new Route(List.of(new Address() {})), "extends a bean");
        assertRefused(Route.class, new Route(List.of(new PostBox())), "extends a bean");
        assertRefused(Money.class, new Money(1) {}, "loses data");
    }

    record Route(List<Address> stops) {}

    @WireBean
    static final class PostBox extends Address {
        public int number;
    }

    @Test
    void a_conversion_that_loses_data_is_refused() {
        Money money = new Money(1);
        money.note = "tip";

        assertRefused(Money.class, money, "the conversion of ExistingClasses.Money loses data");
        assertRefused(Pattern.class, Pattern.compile("x", Pattern.CASE_INSENSITIVE), "loses data");
    }

    @Test
    void an_equals_that_compares_only_the_id_does_not_hide_a_loss() {
        ExistingClasses.Account account = new ExistingClasses.Account(7);
        account.owner = "ann";

        assertRefused(ExistingClasses.Account.class, account, "loses data");
    }

    record Results(ExistingClasses.Page<String> page) {}

    @Test
    void a_field_that_a_converted_list_adds_is_not_lost() {
        Results results = new Results(new ExistingClasses.Page<>(List.of("tea")));
        TypeCodec.of(Results.class).encodeForStorage(results);

        results.page().total = 40;

        assertRefused(Results.class, results, "loses data");
    }

    @Test
    void a_cached_hash_code_is_not_a_loss() {
        ExistingClasses.Account account = new ExistingClasses.Account(7);
        assertThat(account.hashCode()).isEqualTo(7);
        TypeCodec codec = TypeCodec.of(ExistingClasses.Account.class);

        assertThat(codec.decode(codec.encodeForStorage(account))).isEqualTo(account);
    }

    @Test
    void a_conversion_that_throws_or_returns_null_is_refused() {
        assertRefused(Sku.class, new Sku("error"), "threw java.lang.AssertionError: broken");
        assertRefused(Sku.class, new Sku("null"), "returned null");
        assertRefused(Sku.class, new Sku(" "), "a code must not be blank");
    }

    @Test
    void an_http_caller_gets_the_reason_of_a_refused_value() {
        assertThatThrownBy(() -> read(Sku.class, "\" \"")).hasMessageContaining("a code must not be blank");
        assertThatThrownBy(() -> read(Timestamp.class, "\"/w==\"")).hasMessageContaining("not a Protobuf message");
        assertThatThrownBy(() -> read(ObjectNode.class, "[]")).hasMessageContaining("does not fit the type ObjectNode");
        assertThatThrownBy(() -> read(JsonNode.class, "[1e99999]")).hasMessageContaining("exponent");
    }

    @Test
    void a_json_node_is_read_back_equal_to_what_jackson_parses() throws IOException {
        JsonNode node = new ObjectMapper().readTree("{\"a\":[1,2.5,1e10,12345678901,\"x\",null,{}]}");
        TypeCodec codec = TypeCodec.of(JsonNode.class);

        assertThat(codec.decode(codec.encodeForStorage(node))).isEqualTo(node);
    }

    @Test
    void a_json_node_of_jackson_3_keeps_its_digits() {
        TypeCodec codec = TypeCodec.of(tools.jackson.databind.JsonNode.class);
        String json = "{\"plain\":2.5,\"exact\":0.12345678901234567890123}";

        Object node = codec.decode(codec.encodeForStorage(read(tools.jackson.databind.JsonNode.class, json)));

        assertThat(node).isInstanceOf(tools.jackson.databind.JsonNode.class).hasToString(json);
    }

    @Test
    void a_json_node_that_json_cannot_represent_is_refused() {
        ObjectNode cycle = JsonNodeFactory.instance.objectNode();
        cycle.set("self", cycle);

        assertRefused(JsonNode.class, cycle, "nesting depth");
        assertRefused(JsonNode.class, JsonNodeFactory.instance.numberNode(Double.NaN), "not finite");
        assertRefused(JsonNode.class, JsonNodeFactory.instance.binaryNode(new byte[1]), "BinaryNode");
    }

    @Test
    void records_are_map_keys_at_any_depth() {
        Seat seat = new Seat("F", 12);
        Seating seating = new Seating(
                new TreeMap<>(Map.of(seat, "ann")),
                List.of(Map.of(), Map.of(seat, new Cash(null))),
                new Box<>(Optional.of(Map.of(seat, 1L))));
        TypeCodec codec = TypeCodec.of(Seating.class);

        assertThat(codec.decode(codec.encodeForStorage(seating))).isEqualTo(seating);
        assertThat(codec.readExactly("", codec.encode(seating)).change()).isEmpty();
    }

    /** Like Kotlin's empty map, it does not have the type arguments of the component that contains it. */
    static final class UntypedMap extends AbstractMap<Object, Object> {
        @Override
        public Set<Entry<Object, Object>> entrySet() {
            return Set.of();
        }
    }

    record Rooms(Map<Seat, Payment> main, List<Map<Seat, Payment>> others, Optional<Map<Seat, Payment>> spare) {}

    @Test
    @SuppressWarnings("unchecked") // The map is empty.
    void the_declared_type_of_a_map_decides_its_form() {
        Map<Seat, Payment> empty = (Map<Seat, Payment>) (Map<?, ?>) new UntypedMap();

        byte[] json = new JsonCodec(TypeCodec.of(Rooms.class))
                .write(new Rooms(empty, List.of(empty), Optional.of(empty)), JsonDirection.REPLY);

        assertThat(new String(json, UTF_8)).isEqualTo("{\"main\":[],\"others\":[[]],\"spare\":[]}");
    }

    record Taken(Map<Seat, String> seats) {}

    @Test
    void a_repeated_key_is_refused() {
        String entry = "{\"key\":{\"row\":\"F\",\"number\":1},\"value\":\"ann\"}";

        assertThatThrownBy(() -> read(Taken.class, "{\"seats\":[" + entry + "," + entry + "]}"))
                .hasMessageContaining("the same key");
    }

    @Test
    void the_canonical_encoding_ignores_the_order_of_keys() {
        String first = "{\"key\":{\"row\":\"F\",\"number\":1},\"value\":\"ann\"}";
        String second = first.replace('F', 'G');
        Value any = Value.getDefaultInstance();

        assertSameCanonically(
                Taken.class,
                read(Taken.class, "{\"seats\":[" + first + "," + second + "]}"),
                read(Taken.class, "{\"seats\":[" + second + "," + first + "]}"));
        assertSameCanonically(
                JsonNode.class, read(JsonNode.class, "{\"a\":1,\"b\":2}"), read(JsonNode.class, "{\"b\":2,\"a\":1}"));
        assertSameCanonically(
                Struct.class,
                Struct.newBuilder().putFields("a", any).putFields("b", any).build(),
                Struct.newBuilder().putFields("b", any).putFields("a", any).build());
    }

    static final class Plain {}

    @WireBean
    static final class Unreadable {
        public Unreadable(int secret) {}
    }

    static final class Refused extends DurableEntity<Refused, InetAddress> {
        record Put(Plain plain, Map<String, Object> extra, Message any, Unreadable bean)
                implements Request<Refused, StringBuilder> {}

        Refused() {
            super(InetAddress.getLoopbackAddress());
            on(Put.class, put -> reply(new StringBuilder()));
        }
    }

    @Test
    void a_refusal_lists_every_offending_component_with_its_remedy() {
        assertThatThrownBy(() -> TestProtocols.of(EntityType.of(Refused.class, Refused::new)))
                .hasMessageContainingAll(
                        "component plain of Refused.Put",
                        "Conversion.bean(Plain.class)",
                        "component extra of Refused.Put",
                        "use JsonNode",
                        "component any of Refused.Put",
                        "not a generated Protobuf message",
                        "Unreadable cannot be serialized as a bean",
                        "the reply to Refused.Put",
                        "the state of Refused",
                        "Conversion.of(InetAddress.class");
    }

    static final class AlsoRefused extends DurableEntity<AlsoRefused, Plain> {
        record Clear() implements Request<AlsoRefused, Void> {}

        AlsoRefused() {
            super(new Plain());
            on(Clear.class, clear -> done());
        }
    }

    @Test
    void a_refusal_lists_the_components_of_every_entity_type() {
        List<EntityType<?>> types =
                List.of(EntityType.of(Refused.class, Refused::new), EntityType.of(AlsoRefused.class, AlsoRefused::new));

        assertThatThrownBy(() -> ProtocolTable.of(types))
                .hasMessageContainingAll("the state of Refused", "the state of AlsoRefused")
                .message()
                .containsOnlyOnce("List each Conversion");
    }

    @Test
    void invalid_declarations_are_refused_together() {
        Map<String, List<Conversion>> declarations = new TreeMap<>(Map.of(
                "First",
                        List.of(
                                Conversion.bean(Plain.class),
                                Conversion.bean(Seat.class),
                                unused(Number.class, String.class),
                                unused(Money.class, Sku.class),
                                unused(Sku.class, Money.class)),
                "Second",
                        List.of(
                                Conversion.bean(Plain.class),
                                unused(Pattern.class, String.class),
                                unused(Pile.class, String.class),
                                unused(InetAddress.class, String.class),
                                unused(Inet4Address.class, String.class))));

        assertThatThrownBy(() -> new DeclaredConversions(declarations))
                .hasMessageContainingAll(
                        "Plain has two conversions, in First and Second",
                        "Seat in First would change a type that is already supported",
                        "Number in First would change",
                        "Money in First leads back to a converted class",
                        "Pattern in Second cannot be checked for lost data",
                        "Pile in Second needs a supported type with 1 type parameters",
                        "also covers java.net.Inet4Address");
    }

    private static <T, S> Conversion unused(Class<T> type, Class<S> supported) {
        return Conversion.of(type, supported, supported::cast, type::cast);
    }

    private static <T> T read(Class<T> type, String json) {
        return type.cast(new JsonCodec(TypeCodec.of(type)).readStrictly(json.getBytes(UTF_8)));
    }

    private static <T> void assertSameCanonically(Class<T> type, T first, T second) {
        TypeCodec codec = TypeCodec.of(type);
        assertThat(CanonicalEncoding.encode(codec, first)).isEqualTo(CanonicalEncoding.encode(codec, second));
    }

    /** Even the encoding that is only sent must refuse the value. */
    private static <T> void assertRefused(Class<T> type, T value, String message) {
        assertThatThrownBy(() -> TypeCodec.of(type).encode(value))
                .isInstanceOf(UnserializableMessage.class)
                .hasMessageContaining(message);
    }
}
