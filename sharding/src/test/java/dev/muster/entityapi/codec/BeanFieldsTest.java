package dev.muster.entityapi.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonManagedReference;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.entityapi.codec.StoredBeans.Invoice;
import dev.muster.entityapi.json.JsonCodec;
import dev.muster.entityapi.protocol.SnapshotSchema;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.WireBean;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

@SuppressWarnings({"JavaUtilDate", "NonApiType", "JdkObsolete"}) // Existing classes use these types.
class BeanFieldsTest {
    /** The encodings of {@code invoice(7)} by a version that did not store internal fields. */
    private static final Cbor EARLIER = new Cbor(
            Base64.getDecoder()
                    .decode(
                            "v2ZhbW91bnTEgiEZArxkY29kZWNhYmNobGFuZ3VhZ2ViZW5kbm90ZWZ1cmdlbnRkcGFpZPVpcG9zaXRpb25zgb9ocXVhbnRpdHkH/2Z0YXhfaWRjREUx/w=="));

    private static final Cbor EARLIER_CANONICAL = new Cbor(
            Base64.getDecoder()
                    .decode(
                            "p2ZhbW91bnTEgiEZArxkY29kZWNhYmNobGFuZ3VhZ2ViZW5kbm90ZWZ1cmdlbnRkcGFpZPVpcG9zaXRpb25zgaFocXVhbnRpdHkHZnRheF9pZGNERTE="));

    private final TypeCodec invoices = TypeCodec.of(Invoice.class);

    @Test
    void a_bean_without_its_internal_fields_opens_whole() {
        assertThat(invoices.decodeStrict(EARLIER)).usingRecursiveComparison().isEqualTo(StoredBeans.invoice(7));
    }

    @Test
    void an_earlier_version_sees_only_additional_nulls() {
        JsonNode tree = WireCodec.readTree(
                invoices.encodeWithMarks(StoredBeans.invoice(7)).bytes());
        tree.properties().removeIf(entry -> entry.getValue().isNull());
        tree.at("/positions/0").properties().removeIf(entry -> entry.getValue().isNull());

        assertThat(tree).isEqualTo(WireCodec.readTree(EARLIER.bytes()));
    }

    @Test
    void the_canonical_encoding_is_unchanged() {
        assertThat(CanonicalEncoding.encode(invoices, StoredBeans.invoice(7))).isEqualTo(EARLIER_CANONICAL);
    }

    @Test
    void an_operator_sees_components_instead_of_notes() {
        assertThat(InitialNotes.readTree(invoices.encode(StoredBeans.invoice(7)).bytes())
                        .toString())
                .contains("\"total\":7")
                .doesNotContain("@");
    }

    @Test
    void a_property_wins_over_the_outdated_field_behind_it() {
        ObjectNode tree = ((ObjectNode) WireCodec.readTree(EARLIER.bytes())).put("cents", 1);

        assertThat(((Invoice) invoices.decode(WireCodec.encodeTree(tree))).cents)
                .isEqualTo(700);
    }

    @Test
    void a_value_in_a_field_of_an_unsupported_type_is_refused() {
        Invoice invoice = StoredBeans.invoice(7);
        invoice.worker = Thread.currentThread();

        assertThatThrownBy(() -> invoices.encode(invoice))
                .hasMessageContaining("the field worker")
                .hasMessageNotContaining("transient");
    }

    @Test
    void a_stored_value_is_not_dropped_when_its_field_becomes_a_hidden_back_reference() {
        ObjectNode position = WireCodec.MAPPER.createObjectNode().set("invoice", WireCodec.readTree(EARLIER.bytes()));

        assertThatThrownBy(() -> TypeCodec.of(StoredBeans.Position.class).read("", WireCodec.encodeTree(position)))
                .hasMessageContaining("the field invoice of Position has a stored value");
    }

    static final class Ledger extends EventSourcedEntity<Ledger, Invoice, Ledger.Paid> {
        record Paid() {}

        record Pay() implements Request<Ledger, Void> {}

        Ledger() {
            super(new Invoice());
            on(Pay.class, pay -> done());
        }

        @Override
        protected Invoice apply(Invoice state, Paid event) {
            return state;
        }
    }

    @Test
    void a_snapshot_without_internal_fields_replaces_deleted_events() {
        SnapshotSchema schema =
                TestProtocols.of(EntityType.of(Ledger.class, Ledger::new)).snapshotSchema();

        assertThat(schema.isUsableWithoutEvents(new EncodedValue("Ledger", EARLIER)))
                .isTrue();
    }

    @WireBean
    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    static final class User {
        @JsonIgnore
        public String taxId;

        @JsonIgnore
        @JsonProperty("pin")
        public String secret;

        @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
        String password;

        public void setPassword(String plain) {
            password = "hash of " + plain;
        }
    }

    @Test
    void hiding_a_property_keeps_its_name() {
        assertThat(TypeCodec.of(User.class).describeSchema()).contains("pin: String, tax_id: String");
    }

    @Test
    void the_input_of_a_caller_passes_through_a_setter_once() {
        User user = (User) new JsonCodec(TypeCodec.of(User.class)).readStrictly("{\"password\":\"x\"}".getBytes(UTF_8));

        assertThat(copyOf(user).password).isEqualTo("hash of x");
    }

    record Dates(Date plain, Date exact, Date rounded, Date day, Timestamp declared, Map<Date, String> keys) {}

    @Test
    void a_date_needs_no_declaration() {
        Timestamp exact = Timestamp.from(Instant.ofEpochSecond(-5, 123_456_789));
        Dates dates = new Dates(
                new Date(1), exact, new Timestamp(2), new java.sql.Date(3), new Timestamp(4), Map.of(new Date(5), ""));

        assertThat(copyOf(dates)).isEqualTo(dates);
    }

    @Test
    void a_declared_conversion_of_a_date_keeps_its_format() {
        assertThat(WireCodec.readTree(
                        TypeCodec.of(Time.class).encode(new Time(7)).bytes()))
                .hasToString("7");
    }

    record Key(int number) {}

    record Concrete(
            LinkedList<String> list,
            HashSet<Key> set,
            TreeSet<String> sorted,
            HashMap<Key, String> map,
            TreeMap<String, Key> tree) {}

    @Test
    void a_collection_class_needs_no_declaration() {
        Key key = new Key(1);
        Concrete value = new Concrete(
                new LinkedList<>(List.of("a")),
                new HashSet<>(List.of(key)),
                new TreeSet<>(List.of("b")),
                new HashMap<>(Map.of(key, "c")),
                new TreeMap<>(Map.of("d", key)));

        assertThat(copyOf(value)).isEqualTo(value);
    }

    @WireBean
    static final class Folder {
        @JsonManagedReference
        public List<Folder> children = new ArrayList<>();

        @JsonBackReference
        public Folder parent;
    }

    @WireBean
    static final class RepairedFolder {
        @JsonManagedReference
        public List<RepairedFolder> children = new ArrayList<>();

        @JsonBackReference
        @JsonIgnore
        public RepairedFolder parent;

        public void setChildren(List<RepairedFolder> children) {
            this.children = children;
            children.forEach(child -> child.parent = this);
        }
    }

    @Test
    void the_advice_for_a_back_reference_keeps_it() {
        Folder folder = new Folder();
        folder.children.add(new Folder());
        folder.children.get(0).parent = folder;
        RepairedFolder repaired = new RepairedFolder();
        repaired.setChildren(List.of(new RepairedFolder()));

        RepairedFolder copy = copyOf(repaired);

        assertThatThrownBy(() -> copyOf(folder)).hasMessageContaining("@JsonBackReference, add @JsonIgnore");
        assertThat(copy.children.get(0).parent).isSameAs(copy);
    }

    /** Lombok's {@code @SuperBuilder} generates such a constructor. */
    @WireBean
    static class Built {
        public final String name;

        protected Built(Builder builder) {
            name = builder.name;
        }

        abstract static class Builder {
            String name;
        }
    }

    @Test
    void a_super_builder_is_refused_with_its_remedy() {
        assertThatThrownBy(() -> TypeCodec.of(Built.class).describeSchema()).hasMessageContaining("@NoArgsConstructor");
    }

    @SuppressWarnings("unchecked") // The codec is that of the value's class.
    private static <T> T copyOf(T value) {
        TypeCodec codec = TypeCodec.of(value.getClass());
        codec.buildShape();
        return (T) codec.decode(codec.encodeForStorage(value));
    }
}
