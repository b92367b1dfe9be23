package dev.muster.sharding.cluster.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.Request;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@SuppressWarnings("SameNameButDifferent") // releases of one entity use the same names
class ReleaseContractTest {
    private static final TypeProtocol CART = TestProtocols.of(EntityType.of(Cart.class, Cart::new));
    private static final TypeProtocol BASKET = TestProtocols.of(EntityType.of(Basket.class, Basket::new));

    private enum Size {
        SMALL,
        LARGE {
            @Override
            public String toString() {
                return "as large as can be";
            }
        }
    }

    static final class Cart extends DurableEntity<Cart, Cart.Content> {
        record Put(String item) implements Request<Cart, Void> {}

        record Content(List<String> items, Size size) {}

        Cart() {
            super(new Content(List.of(), Size.SMALL));
            on(
                    Put.class,
                    put -> save(new Content(List.of(put.item()), Size.LARGE)).thenDone());
        }
    }

    /** The same entity as {@code Cart} under a different name. */
    static final class Basket extends DurableEntity<Basket, Basket.Content> {
        record Put(String item) implements Request<Basket, Void> {}

        record Content(List<String> items, Size size) {}

        Basket() {
            super(new Content(List.of(), Size.SMALL));
            on(
                    Put.class,
                    put -> save(new Content(List.of(put.item()), Size.LARGE)).thenDone());
        }
    }

    @Wire("Cart")
    static final class Renamed extends DurableEntity<Renamed, Renamed.Content> {
        record Content(List<String> products, @Wire("size") Size extent) {}

        Renamed() {
            super(new Content(List.of(), Size.SMALL));
        }
    }

    @Wire("Cart")
    static final class WithoutItems extends DurableEntity<WithoutItems, Long> {
        WithoutItems() {
            super(0L);
        }
    }

    @Test
    void reports_an_entity_type_that_was_probably_renamed() {
        ReleaseContract contract = ReleaseContract.EMPTY.withJoinedTypes(List.of(CART));

        assertThat(contract.findDataLosses(List.of(BASKET)))
                .containsExactly("Basket is new, and looks like Cart, whose stored entities would not be found; if"
                        + " it was renamed, write @Wire(\"Cart\") on the class; if not, write @Wire(\"Basket\") there");
        assertThat(contract.findDataLosses(List.of(CART, BASKET))).isEmpty();
    }

    @Test
    void reports_a_renamed_component_unless_it_keeps_its_wire_name() {
        ReleaseContract contract = ReleaseContract.EMPTY.withJoinedTypes(List.of(CART));

        assertThat(contract.findDataLosses(List.of(TestProtocols.of(EntityType.of(Renamed.class, Renamed::new)))))
                .containsExactly(
                        "Cart: component items of Content in the state is not read, and products is new; if it was"
                                + " renamed, write @Wire(\"items\") before products; to ignore its values, write"
                                + " @Wire(dropped = \"items\") on Content");
    }

    @Test
    void a_state_of_another_type_is_refused() {
        ReleaseContract contract = ReleaseContract.EMPTY.withJoinedTypes(List.of(CART));

        assertThat(contract.findDataLosses(
                        List.of(TestProtocols.of(EntityType.of(WithoutItems.class, WithoutItems::new)))))
                .singleElement()
                .asString()
                .startsWith("Cart: the state is written as Content and read as Long; ");
    }

    private record Page<T>(T content) {}

    @Wire("Book")
    static final class Book extends DurableEntity<Book, Page<String>> {
        record Look() implements Request<Book, Page<Long>> {}

        record Find(Index index) implements Request<Book, Void> {}

        record Index(String word) {}

        Book() {
            super(new Page<>(""));
            on(Look.class, look -> reply(new Page<>(0L)));
            on(Find.class, find -> done());
        }
    }

    @Wire("Book")
    static final class PlainBook extends DurableEntity<PlainBook, Page<String>> {
        record Look() implements Request<PlainBook, Index> {}

        record Index(long page) {}

        PlainBook() {
            super(new Page<>(""));
            on(Look.class, look -> reply(new Index(0)));
        }
    }

    @Test
    void types_used_only_by_requests_are_not_kept_as_legacy_schemas() {
        List<TypeProtocol> first = List.of(TestProtocols.of(EntityType.of(Book.class, Book::new)));
        List<TypeProtocol> second = List.of(TestProtocols.of(EntityType.of(PlainBook.class, PlainBook::new)));
        ReleaseContract contract = ReleaseContract.EMPTY.withJoinedTypes(first);

        assertThat(contract.findDataLosses(second)).isEmpty();
        assertThat(contract.settleTo(second).findDataLosses(second)).isEmpty();
        assertThat(contract.settleTo(second).settleTo(first).findDataLosses(first))
                .isEmpty();
    }

    @Test
    void the_contract_round_trips_through_text_with_all_legacy_schemas() {
        TypeProtocol first = TestProtocols.of(EntityType.of(WithoutItems.class, WithoutItems::new));
        ReleaseContract contract = ReleaseContract.EMPTY
                .withJoinedTypes(List.of(first))
                .settleTo(List.of(CART))
                .withJoinedTypes(List.of(first, BASKET));

        assertThat(contract.types().get("Cart").legacyLines()).hasSize(1);
        assertThat(contract.types().get("Cart").hasOtherRelease()).isTrue();
        assertThat(ReleaseContract.parse(contract.toText())).isEqualTo(contract);
        assertThat(contract.findDataLosses(
                        List.of(TestProtocols.of(EntityType.of(Versioned.class, () -> new Versioned(false))))))
                .as("what the first release had stored")
                .hasSize(1);
    }

    @Test
    void a_replacement_that_an_earlier_version_of_muster_rolled_out_stays_accepted() {
        List<TypeProtocol> renamed = List.of(TestProtocols.of(EntityType.of(Renamed.class, Renamed::new)));

        ReleaseContract contract = ReleaseContract.EMPTY.settleTo(List.of(CART)).settleTo(renamed);

        assertThat(contract.findRisks(renamed)).isEmpty();
    }

    @Test
    void an_unfinished_rollout_excuses_a_replacement_only_if_an_earlier_version_of_muster_began_it() {
        List<TypeProtocol> renamed = List.of(TestProtocols.of(EntityType.of(Renamed.class, Renamed::new)));
        ReleaseContract settled = ReleaseContract.EMPTY.settleTo(List.of(CART));
        List<String> earlierText = new ArrayList<>(settled.toText());
        renamed.get(0).schema().lines().forEach(line -> earlierText.add("+2a " + line));

        assertThat(ReleaseContract.parse(earlierText)
                        .withJoinedRelease("2a", renamed)
                        .findRisks(renamed))
                .isEmpty();
        assertThat(settled.withJoinedRelease("2a", renamed).findRisks(renamed)).hasSize(1);
    }

    @Test
    void a_new_type_is_absent_from_the_contracts_release_until_the_rollout_is_over() {
        List<TypeProtocol> both = List.of(CART, BASKET);

        ReleaseContract during =
                ReleaseContract.EMPTY.withJoinedTypes(List.of(CART)).withJoinedTypes(both);

        assertThat(during.absentTypes()).containsExactly("Basket");
        assertThat(during.isSettledFor(List.of(CART))).isTrue();
        assertThat(during.settleTo(both).isSettledFor(both)).isTrue();
        assertThat(during.settleTo(List.of(BASKET)).absentTypes()).containsExactly("Cart");
    }

    @Test
    void the_protocol_of_a_joined_release_counts_only_while_one_of_its_nodes_is_a_member() {
        List<TypeProtocol> both = List.of(CART, BASKET);
        ReleaseContract written = ReleaseContract.EMPTY
                .withJoinedTypes(List.of(CART))
                .withJoinedTypes(both)
                .withJoinedRelease("2a", both);

        ReleaseContract read = ReleaseContract.parse(written.toText());

        assertThat(read).isEqualTo(written);
        assertThat(read.otherReleases(List.of(CART), List.of())).isEmpty();
        assertThat(read.otherReleases(List.of(CART), List.of("2a")))
                .singleElement()
                .satisfies(other -> assertThat(other.otherSchemas()).containsOnlyKeys("Cart", "Basket"));
    }

    @Test
    void requests_to_a_new_type_may_have_been_stored_by_any_release_that_has_joined() {
        TypeProtocol plain = TestProtocols.of(EntityType.of(PlainBook.class, PlainBook::new));
        List<TypeProtocol> later = List.of(CART, TestProtocols.of(EntityType.of(Book.class, Book::new)));

        ReleaseContract contract = ReleaseContract.EMPTY
                .withJoinedTypes(List.of(CART))
                .withJoinedTypes(List.of(CART, plain))
                .withJoinedTypes(later)
                .withJoinedRelease("2a", later);

        assertThat(contract.requestWriterSchemas("Book"))
                .anyMatch(writer -> writer.readableRequestNames().contains("Find"));
    }

    @Test
    void an_application_test_can_compare_a_release_with_the_previous_one(@TempDir Path folder) throws Exception {
        Path file = folder.resolve("protocol.txt");
        ProtocolTable first = ProtocolTable.of(List.of(EntityType.of(Cart.class, Cart::new)));
        ProtocolTable second = ProtocolTable.of(List.of(EntityType.of(WithoutItems.class, WithoutItems::new)));

        first.requireRollout(file);
        first.requireRollback(file);

        assertThat(Files.readAllLines(file)).contains("Cart enum Size[SMALL, LARGE]");
        assertThatThrownBy(() -> second.requireRollout(file))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("Cart: the state is written as Content and read as Long");
        assertThatThrownBy(() -> second.requireRollback(file))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("Cart: the state is written as Long and read as Content");

        Files.write(file, List.of());
        assertThatThrownBy(() -> first.requireRollout(file)).hasMessageContaining("has no protocol; delete it");
    }

    @Wire("Cart")
    static final class Versioned extends DurableEntity<Versioned, Versioned.Content> {
        @Wire(version = 2)
        record Content(int items) {}

        record FirstContent(List<String> items, Size size) {}

        Versioned(boolean hasDowncast) {
            super(new Content(0));
            upcastState(FirstContent.class, first -> new Content(first.items().size()));
            if (hasDowncast) {
                downcastState(FirstContent.class, content -> new FirstContent(List.of(), Size.SMALL));
            }
        }
    }

    @Test
    void a_missing_downcast_is_a_warning_and_does_not_fail_the_check() {
        TypeProtocol without = TestProtocols.of(EntityType.of(Versioned.class, () -> new Versioned(false)));
        TypeProtocol with = TestProtocols.of(EntityType.of(Versioned.class, () -> new Versioned(true)));

        assertThat(RolloutCheck.findRolloutProblems(CART.schema().lines(), List.of(without), type -> false))
                .isEmpty();
        assertThat(RolloutCheck.findMissingDowncasts(CART.schema(), without))
                .singleElement()
                .asString()
                .startsWith("Cart: members of the previous release cannot read the new version of Cart, so it cannot");
        assertThat(RolloutCheck.findMissingDowncasts(CART.schema(), with)).isEmpty();
    }

    static final class Migration extends Workflow<Migration, Long> {
        Migration() {
            step("copy", plan -> nothing());
        }
    }

    static final class Import extends Workflow<Import, Long> {
        Import() {
            step("copy", plan -> nothing());
        }
    }

    static final class Refund extends Workflow<Refund, String> {
        Refund() {
            step("pay", plan -> nothing());
        }
    }

    @Test
    void a_workflow_looks_renamed_only_if_its_own_types_are_alike() {
        ReleaseContract contract = ReleaseContract.EMPTY.withJoinedTypes(
                List.of(TestProtocols.of(EntityType.of(Migration.class, Migration::new))));

        assertThat(contract.findDataLosses(List.of(TestProtocols.of(EntityType.of(Refund.class, Refund::new)))))
                .isEmpty();
        assertThat(contract.findDataLosses(List.of(TestProtocols.of(EntityType.of(Import.class, Import::new)))))
                .singleElement()
                .asString()
                .startsWith("Import is new, and looks like Migration");
    }
}
