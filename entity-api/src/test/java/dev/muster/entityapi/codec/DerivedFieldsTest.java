package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import dev.muster.sharding.WireBean;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Fields that constructors and setters build, and data that relies on them. */
class DerivedFieldsTest {
    @WireBean
    static class Line {
        public int quantity;
        String remark;
    }

    @WireBean
    static final class Order {
        final Map<Line, Integer> positions = new HashMap<>();
        int count;
        String owner;
        private List<Line> lines = List.of();

        public List<Line> getLines() {
            return lines;
        }

        public void setLines(List<Line> lines) {
            this.lines = lines;
            count = lines.size();
            lines.forEach(line -> positions.put(line, positions.size()));
        }
    }

    @Test
    void an_index_refers_to_the_decoded_beans() {
        Order order = orderOf(5);
        order.lines.get(2).remark = "fragile";

        Order copy = copyOf(order);

        assertThat(copy.positions).containsEntry(copy.lines.get(2), 2);
        assertThat(copy.lines.get(2).remark).isEqualTo("fragile");
    }

    @Test
    void a_derived_field_is_not_a_component_beside_a_hidden_value() {
        Order order = orderOf(50);
        order.owner = "ann";

        JsonNode tree = WireCodec.readTree(encode(order).bytes());

        assertThat(tree.fieldNames())
                .toIterable()
                .contains("owner", "@positions=")
                .doesNotContain("count", "positions");
    }

    @Test
    void an_omitted_index_is_not_reported_as_absent() {
        assertThat(TypeCodec.of(Order.class).read("", encode(orderOf(1))).absent())
                .isEmpty();
    }

    @WireBean
    static final class Key {
        static int salt;
        private final int hash = salt;

        @Override
        public int hashCode() {
            return hash;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Key;
        }
    }

    @Test
    void a_cached_hash_code_is_computed_by_the_reading_process() {
        Key.salt = 1;
        Cbor stored = encode(new Key());

        Key.salt = 2;

        assertThat(TypeCodec.of(Key.class).decode(stored)).hasSameHashCodeAs(new Key());
    }

    @WireBean
    static final class Contact {
        public String email;
        String label;

        public void setEmail(String email) {
            this.email = email.toLowerCase(Locale.ROOT);
        }
    }

    record EarlierContact(String email, String label) {}

    @Test
    void data_without_notes_passes_through_the_setters_and_keeps_a_hidden_value() {
        Object read = TypeCodec.of(Contact.class).decode(encode(new EarlierContact("Ann@X", "vip")));

        assertThat(read).extracting("email", "label").containsExactly("ann@x", "vip");
    }

    @Test
    void the_canonical_encoding_keeps_a_value_that_a_setter_would_change() {
        Contact contact = new Contact();
        contact.email = "Ann@X";
        TypeCodec codec = TypeCodec.of(Contact.class);

        assertThat(codec.decode(CanonicalEncoding.encode(codec, contact)))
                .extracting("email")
                .isEqualTo("Ann@X");
    }

    record WithoutNotes(String email) {}

    @WireBean
    static final class WithNotes {
        public String email = "ann@x";
    }

    @Test
    void an_internal_field_is_absent_only_if_the_writer_would_have_stored_it() {
        TypeCodec codec = TypeCodec.of(Contact.class);

        assertThat(codec.read("", encode(new WithoutNotes("ann@x"))).absent()).isEmpty();
        assertThat(codec.read("", encode(new WithNotes())).absent()).hasSize(1);
    }

    static class Parent {
        String id;
    }

    @WireBean
    @SuppressWarnings("HidingField") // Existing classes do this.
    static final class Child extends Parent {
        public String id;
    }

    @Test
    void a_field_that_a_subclass_hides_is_stored() {
        Parent child = new Child();
        child.id = "inherited";

        assertThat(copyOf(child).id).isEqualTo("inherited");
    }

    @WireBean
    static final class Sibling {
        List<Sibling> siblings;
    }

    @WireBean
    static final class Family {
        final Line none = new Line() {};
        final Map<String, String> index = Collections.singletonMap(null, "");
        public List<Sibling> children;

        public void setChildren(List<Sibling> children) {
            this.children = children;
            children.forEach(child -> child.siblings = children);
        }
    }

    @Test
    void a_reproduced_field_need_not_be_encodable() {
        Family family = new Family();
        family.setChildren(Stream.generate(Sibling::new).limit(30).toList());

        Family copy = copyOf(family);

        assertThat(copy.children.get(0).siblings).isSameAs(copy.children);
    }

    @WireBean
    static final class Tags {
        final Set<String> sorted = new TreeSet<>();
        final Set<String> all = Collections.unmodifiableSet(sorted);
        transient int roleCount;

        @JsonIgnore
        List<String> roles = new ArrayList<>();

        public void setRoles(List<String> roles) {
            this.roles = roles;
            roleCount = roles.size();
        }
    }

    @Test
    void a_hidden_collection_keeps_its_order_and_its_views() {
        Tags tags = new Tags();
        tags.sorted.add("z");

        Tags copy = copyOf(tags);
        copy.sorted.add("a");

        assertThat(copy.all).containsExactly("a", "z");
    }

    @Test
    void the_setter_of_a_hidden_collection_rebuilds_transient_fields() {
        Tags tags = new Tags();
        tags.setRoles(List.of("reader"));

        assertThat(copyOf(tags).roleCount).isOne();
    }

    @WireBean
    @JsonDeserialize(builder = Built.Builder.class)
    static final class Built {
        @JsonIgnore
        final String secret;

        private Built(String secret) {
            this.secret = Objects.requireNonNull(secret);
        }

        static final class Builder {
            private String secret;

            @JsonIgnore
            public Builder secret(String secret) {
                this.secret = secret;
                return this;
            }

            public Built build() {
                return new Built(secret);
            }
        }
    }

    @Test
    void a_builder_receives_a_hidden_value() {
        assertThat(copyOf(new Built("pin")).secret).isEqualTo("pin");
    }

    @WireBean
    static final class Flag {
        private final boolean isActive;

        Flag(boolean isActive) {
            this.isActive = isActive;
        }

        public boolean isActive() {
            return isActive;
        }
    }

    @Test
    void a_parameter_may_have_the_name_of_its_field() {
        assertThat(copyOf(new Flag(true)).isActive()).isTrue();
    }

    @WireBean
    static final class Basket {
        private final List<String> items = new ArrayList<>();
        private final List<String> view = Collections.unmodifiableList(items);

        public List<String> getItems() {
            return view;
        }
    }

    @Test
    void a_view_of_a_final_property_stays_attached() {
        Basket basket = new Basket();
        basket.items.add("tea");

        Basket copy = copyOf(basket);
        copy.items.add("milk");

        assertThat(copy.getItems()).containsExactly("tea", "milk");
    }

    @WireBean
    static final class Price {
        private int net;
        private int gross;

        @JsonIgnore
        public int getNet() {
            return net;
        }

        public void setNet(int net) {
            this.net = net;
            gross = 2 * net;
        }
    }

    @Test
    void a_property_that_has_since_been_hidden_passes_through_its_setter() {
        record Earlier(int net) {}

        assertThat(((Price) TypeCodec.of(Price.class).decode(encode(new Earlier(5)))).gross)
                .isEqualTo(10);
    }

    @WireBean
    static final class HiddenOrder {
        @JsonIgnore
        private List<Price> prices = List.of();

        private final List<Price> open = new ArrayList<>();

        public void setPrices(List<Price> prices) {
            this.prices = prices;
            open.addAll(prices);
        }
    }

    @Test
    void an_index_over_a_hidden_list_has_the_elements_of_that_list() {
        HiddenOrder order = new HiddenOrder();
        order.setPrices(List.of(new Price()));

        HiddenOrder copy = copyOf(order);

        assertThat(copy.open).singleElement().isSameAs(copy.prices.get(0));
    }

    private static Order orderOf(int lines) {
        Order order = new Order();
        order.setLines(Stream.generate(Line::new).limit(lines).toList());
        return order;
    }

    private static Cbor encode(Object value) {
        return TypeCodec.of(value.getClass()).encodeForStorage(value);
    }

    @SuppressWarnings("unchecked") // The codec is that of the value's class.
    private static <T> T copyOf(T value) {
        return (T) TypeCodec.of(value.getClass()).decode(encode(value));
    }
}
