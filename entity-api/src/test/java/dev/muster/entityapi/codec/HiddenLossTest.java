package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.DescriptorProtos.FeatureSet;
import com.google.protobuf.JavaFeaturesProto;
import com.google.protobuf.UInt32Value;
import dev.muster.entityapi.codec.StateStructure.Use;
import dev.muster.sharding.WireBean;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

/** Covers the losses that two equal encodings do not show. */
class HiddenLossTest {
    @WireBean
    public static class Term {
        static final Term NONE = new Term();

        public long cents;
    }

    record Terms(List<Term> all, Optional<Term> current) {}

    record Lists(List<List<String>> first, List<String> second) {}

    record Prices(Map<String, Long> byName) {}

    record SortingPrices(Map<String, Long> byName) {
        SortingPrices {
            byName = sorted(String.CASE_INSENSITIVE_ORDER, byName);
        }
    }

    @Test
    void a_bean_that_a_state_reaches_twice_is_a_loss() {
        Term term = new Term();

        assertThat(findLoss(new Terms(List.of(term), Optional.of(term)), false).orElseThrow())
                .contains("current of", "reaches twice");
        assertThat(findLoss(new Terms(List.of(term), Optional.of(new Term())), false))
                .isEmpty();
        assertThat(findLoss(new Terms(List.of(Term.NONE), Optional.of(Term.NONE)), true))
                .isEmpty();
    }

    @Test
    void a_shared_list_is_a_loss_only_if_it_may_be_changed_in_place() {
        List<String> shared = new ArrayList<>();

        assertThat(findLoss(new Lists(List.of(shared), shared), true)).isPresent();
        assertThat(findLoss(new Lists(List.of(shared), shared), false)).isEmpty();
        assertThat(findLoss(new Lists(List.of(List.of()), List.of()), true)).isEmpty();
    }

    @Test
    void a_comparator_is_a_loss_unless_its_effect_is_restored() {
        Map<String, Long> prices = Map.of("Tea", 3L, "milk", 2L);

        assertThat(findLoss(new Prices(sorted(String.CASE_INSENSITIVE_ORDER, prices)), false)
                        .orElseThrow())
                .contains("byName of", "comparator");
        assertThat(findLoss(new SortingPrices(prices), true)).isEmpty();
        assertThat(findLoss(new Prices(sorted(Comparator.reverseOrder(), prices)), false))
                .isEmpty();
    }

    record OldLine(long cents) {}

    record NewLine(long cents, List<String> tags) {}

    record OldOrder(Set<OldLine> lines) {}

    record NewOrder(Set<NewLine> lines) {}

    @Test
    void a_request_is_refused_if_ignoring_an_empty_list_merges_elements_of_a_set() {
        TypeCodec sender = TypeCodec.of(NewOrder.class);
        TypeCodec receiver = TypeCodec.of(OldOrder.class);
        NewLine empty = new NewLine(1, List.of());
        Cbor merging = sender.encode(new NewOrder(Set.of(empty, new NewLine(1, null))));
        Cbor distinct = sender.encode(new NewOrder(Set.of(empty, new NewLine(2, null))));

        assertThatThrownBy(() -> receiver.decodeStrict(merging)).isInstanceOf(ReleaseMismatchException.class);
        assertThat(receiver.decodeStrict(distinct)).isEqualTo(new OldOrder(Set.of(new OldLine(1), new OldLine(2))));
    }

    @Test
    void a_protobuf_extension_is_refused() {
        assertThat(DescriptorProtos.getDescriptor().getMessageTypes()).isNotEmpty(); // Protobuf needs this order.
        assertThat(JavaFeaturesProto.getDescriptor().getExtensions()).isNotEmpty(); // Initializes them.
        FeatureSet extended = FeatureSet.newBuilder()
                .setExtension(JavaFeaturesProto.java_, JavaFeaturesProto.JavaFeatures.getDefaultInstance())
                .build();

        assertThatThrownBy(() -> TypeCodec.of(FeatureSet.class).encodeForStorage(extended))
                .hasMessageContaining("extension");
    }

    @Test
    void a_converted_protobuf_message_is_accepted_after_it_has_cached_its_size() {
        UInt32Value message = UInt32Value.of(17);
        TypeCodec codec = TypeCodec.of(UInt32Value.class);
        assertThat(message.toByteArray()).isNotEmpty();

        assertThat(codec.decode(codec.encodeForStorage(message))).isEqualTo(message);
    }

    @Test
    void a_tree_of_jackson_3_that_json_cannot_represent_is_refused() {
        JsonNodeFactory nodes = JsonNodeFactory.instance;
        TypeCodec codec = TypeCodec.of(JsonNode.class);

        assertThatThrownBy(() -> codec.encode(nodes.arrayNode().add(Double.NaN)))
                .hasMessageContaining("not finite");
        assertThatThrownBy(() -> codec.encode(nodes.objectNode().put("image", new byte[1])))
                .hasMessageContaining("BinaryNode");
    }

    private static Map<String, Long> sorted(Comparator<String> comparator, Map<String, Long> entries) {
        Map<String, Long> sorted = new TreeMap<>(comparator);
        sorted.putAll(entries);
        return sorted;
    }

    private static Optional<String> findLoss(Object state, boolean isChangedInPlace) {
        TypeCodec codec = TypeCodec.of(state.getClass());
        return new StateStructure(state, isChangedInPlace ? Use.CHANGED_STATE : Use.COPIED_STATE)
                .findLoss(() -> codec.decode(codec.encode(state)));
    }

    @WireBean
    public static class Stamped {
        public long cents;

        @JsonIgnore
        public LocalDate created = LocalDate.now(ZoneOffset.UTC);
    }

    @Test
    void a_hidden_date_is_not_ignored_by_a_release_that_lacks_it() {
        Cbor stored = TypeCodec.of(Stamped.class).encodeForStorage(new Stamped());

        assertThatThrownBy(() -> TypeCodec.of(Term.class).decodeWhole(stored, TypeCodec.Origin.CELL_OR_TOPIC))
                .isInstanceOf(ReleaseMismatchException.class)
                .hasMessageContaining("created");
    }
}
