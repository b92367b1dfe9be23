package dev.muster.entityapi.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.muster.entityapi.schema.Incompatibility.Severity;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class SchemaComparisonTest {
    @Test
    void a_new_component_and_a_removed_one_of_another_type_may_be_a_rename() {
        assertThat(stored("event Added(cents: int)", "event Added(amount: long)"))
                .extracting(Incompatibility::description)
                .containsExactly("component cents of the event Added is not read, and amount is new");
    }

    @Test
    void the_remedy_for_a_later_version_of_an_event_has_that_version() {
        assertThat(stored("event Added@2(cents: long)", "event Added(cents: long)"))
                .extracting(Incompatibility::remedy)
                .containsExactly("this release has only an earlier version of it, so add its record with"
                        + " @Wire(value = \"Added\", version = 2), and convert it with upcast(...)");
    }

    @Test
    void a_required_property_must_be_written_and_not_nullable() {
        assertThat(stored("event Added(note: String?)", "event Added(note: String!, photo: byte[]!)"))
                .extracting(Incompatibility::severity)
                .containsExactly(Severity.SOME_VALUES, Severity.ALL_VALUES);
    }

    @Test
    void a_required_collection_may_be_missing_but_not_null() {
        String reader = "event Added(tags: List<String>!)";

        assertThat(stored("event Added()", reader)).isEmpty();
        assertThat(stored("event Added(tags: List<String>?)", reader)).hasSize(1);
    }

    @Test
    void the_types_of_required_and_nullable_properties_are_still_compared() {
        assertThat(stored("event Added(cents: long!)", "event Added(cents: Integer?)"))
                .extracting(Incompatibility::severity)
                .containsExactly(Severity.NUMERIC_NARROWING);
    }

    @Test
    void a_value_without_a_required_property_is_not_readable() {
        ReadabilityChecker readabilityChecker =
                new ReadabilityChecker(schema("event Added(note: String!)", "state long"));

        assertThat(readabilityChecker.findUnreadableInEvent("Added", JsonNodeFactory.instance.objectNode()))
                .contains("a missing value for the component note");
    }

    @Test
    void a_component_that_may_have_been_renamed_is_found() {
        assertThat(stored("event Joined(mail: String)", "event Joined(email: String)"))
                .singleElement()
                .satisfies(incompatibility -> assertThat(incompatibility.toString())
                        .contains(
                                "component mail of the event Joined is not read, and email is new", "@Wire(\"mail\")"));
    }

    @Test
    void a_component_that_moves_to_a_sibling_is_a_risk_unless_either_record_declares_it() {
        EntitySchema writer =
                schema("event Paid(net: Net, fee: Fee)", "record Net(cents: long)", "record Fee()", "state long");
        List<String> lines = schema(
                        "event Paid(net: Net, fee: Fee)", "record Net()", "record Fee(cents: long)", "state long")
                .lines();
        Function<List<DeclaredChange>, List<DataRisk>> risks =
                changes -> SchemaComparison.findRisks(writer, EntitySchema.of("Purse", lines, lines, lines, changes));

        assertThat(risks.apply(List.of()))
                .extracting(DataRisk::replacement)
                .containsExactly(new ComponentReplacement("Net", "cents", "Fee", "cents"));
        assertThat(risks.apply(List.of(new DeclaredChange("Net", Set.of(), Set.of("cents"), Set.of(), Set.of()))))
                .isEmpty();
        assertThat(risks.apply(
                        List.of(new DeclaredChange("Fee", Set.of("cents"), Set.of(), Set.of("cents"), Set.of()))))
                .isEmpty();
    }

    @Test
    void an_explicit_wire_name_rules_out_a_rename_only_in_its_own_record() {
        EntitySchema writer = schema("event Joined(mail: String)", "event Left(mail: String)", "state long");
        EntitySchema reader = EntitySchema.of(
                "Purse",
                schema("event Joined(email: String)", "event Left(email: String)", "state long")
                        .lines(),
                List.of(),
                List.of(),
                List.of(new DeclaredChange("Joined", Set.of("email"), Set.of(), Set.of("email"), Set.of())));

        assertThat(SchemaComparison.findRisks(writer, reader))
                .extracting(DataRisk::storedName)
                .containsExactly("Left");
    }

    @Test
    void a_numeric_type_may_be_widened_but_not_narrowed() {
        assertThat(stored("event Added(cents: int)", "event Added(cents: long)"))
                .isEmpty();
        assertThat(stored("event Added(cents: int)", "event Added(cents: double)"))
                .isEmpty();
        assertThat(stored("event Added(cents: double)", "event Added(cents: long)"))
                .extracting(Incompatibility::severity)
                .containsExactly(Severity.NUMERIC_NARROWING);
        assertThat(stored("event Added(cents: Long)", "event Added(cents: int)"))
                .extracting(Incompatibility::description)
                .containsExactly(
                        "component cents of the event Added is written as Long and read as int, which cannot hold every"
                                + " value");
    }

    @Test
    void a_string_cannot_be_read_as_a_number() {
        assertThat(stored("event Added(cents: String)", "event Added(cents: long)"))
                .extracting(Incompatibility::severity)
                .containsExactly(Severity.ALL_VALUES);
    }

    @Test
    void a_date_can_be_read_as_a_string_but_not_every_string_as_a_date() {
        assertThat(stored("event Placed(at: LocalDateTime)", "event Placed(at: String)"))
                .isEmpty();
        assertThat(stored("event Placed(at: String)", "event Placed(at: LocalDateTime)"))
                .extracting(Incompatibility::severity)
                .containsExactly(Severity.SOME_VALUES);
        assertThat(stored("event Placed(at: LocalDateTime)", "event Placed(at: long)"))
                .extracting(Incompatibility::severity)
                .containsExactly(Severity.ALL_VALUES);
    }

    @Test
    void a_removed_event_is_reported_unless_it_is_still_readable() {
        assertThat(stored("event Added(cents: long)", "event Paid(cents: long)"))
                .extracting(Incompatibility::description)
                .containsExactly("the event Added is stored, and cannot be read");
        assertThat(new SchemaComparison(
                                schema("event Added(cents: long)", "state long"),
                                schema("event Added@2(cents: long)", "earlier event Added(cents: long)", "state long"),
                                name -> false)
                        .compareStoredData())
                .isEmpty();
    }

    @Test
    void removed_enum_constants_and_sealed_subtypes_are_reported_at_any_depth() {
        List<Incompatibility> found = new SchemaComparison(
                        schema(
                                "event Painted(items: Map<String, List<Item>>)",
                                "state long",
                                "record Item(color: Color, shape: Shape)",
                                "enum Color[RED, GREEN]",
                                "family Shape = Circle | Square",
                                "record Circle(radius: int)",
                                "record Square(side: int)"),
                        schema(
                                "event Painted(items: Map<String, List<Item>>)",
                                "state long",
                                "record Item(color: Color, shape: Shape)",
                                "enum Color[GREEN, BLUE]",
                                "family Shape = Circle",
                                "record Circle(radius: byte)"),
                        name -> false)
                .compareStoredData();

        assertThat(found)
                .extracting(Incompatibility::description)
                .containsExactlyInAnyOrder(
                        "RED of Color, which component color of Item in component items of the event Painted may have,"
                                + " cannot be read",
                        "Square of Shape, which component shape of Item in component items of the event Painted may"
                                + " have, cannot be read",
                        "component radius of Circle in component shape of Item in component items of the event Painted"
                                + " is written as int and read as byte, which cannot hold every value");
    }

    @Test
    void a_record_that_contains_itself_is_compared_once() {
        assertThat(new SchemaComparison(
                                schema("event Grown(tree: Tree)", "state long", "record Tree(left: Tree, size: long)"),
                                schema("event Grown(tree: Tree)", "state long", "record Tree(left: Tree, size: int)"),
                                name -> false)
                        .compareStoredData())
                .hasSize(1);
    }

    @Test
    void the_state_is_compared_only_if_the_type_stores_no_events() {
        assertThat(new SchemaComparison(schema("state long"), schema("state int"), name -> false).compareStoredData())
                .extracting(Incompatibility::description)
                .containsExactly("the state is written as long and read as int, which cannot hold every value");
        assertThat(new SchemaComparison(
                                schema("event Added(cents: long)", "state long"),
                                schema("event Added(cents: long)", "state int"),
                                name -> false)
                        .compareStoredData())
                .isEmpty();
        assertThat(new SchemaComparison(schema("state long"), schema("state@2 int"), name -> false).compareStoredData())
                .extracting(Incompatibility::remedy)
                .containsExactly("declare upcastState(...) for it");
        assertThat(new SchemaComparison(
                                schema("state long"), schema("state@2 int", "earlier state long"), name -> false)
                        .compareStoredData())
                .isEmpty();
    }

    @Test
    void a_request_that_may_have_been_renamed_is_found() {
        assertThat(new SchemaComparison(
                                schema("request Add(by: long) -> long", "request Get() -> long"),
                                schema("request Deposit(by: long) -> long", "request Read() -> long"),
                                name -> false)
                        .compareRequests())
                .extracting(Incompatibility::description)
                .containsExactly("the request Add is not known, and Deposit is new");
    }

    @Test
    void requests_that_only_one_release_has_are_not_conflicts() {
        assertThat(new SchemaComparison(
                                schema("request Add(by: long) -> long", "request Old() -> void"),
                                schema("request Add(by: long, why: String) -> long", "request New() -> void"),
                                name -> false)
                        .compareRequests())
                .isEmpty();
        SchemaComparison contradiction = new SchemaComparison(
                schema("request Add(by: long) -> Total", "record Total(cents: long)"),
                schema("request Add(by: LocalDate) -> String"),
                name -> false);
        assertThat(contradiction.compareRequests())
                .extracting(Incompatibility::severity)
                .containsExactly(Severity.ALL_VALUES);
        assertThat(contradiction.compareReplies())
                .extracting(Incompatibility::severity)
                .containsExactly(Severity.ALL_VALUES);
    }

    @Test
    void an_unchanged_schema_is_always_readable() {
        EntitySchema schema = schema(
                "event Played(data: byte[], parts: byte[][], hero: Character, page: Page, status: Status)",
                "state long",
                "record Character(level: int)",
                "record Page(content: String)",
                "record Page(content: Status)",
                "enum Status[OPEN]",
                "enum Status[SENT]");

        assertThat(new SchemaComparison(schema, schema, name -> false).compareStoredData())
                .isEmpty();
    }

    @Test
    void a_new_type_with_the_name_of_a_stored_one_causes_no_loss() {
        String[] stored = {
            "event Changed(status: Status, shape: Shape)",
            "state long",
            "enum Status[OPEN]",
            "family Shape = Circle",
            "record Circle(radius: int)"
        };
        String[] more = Arrays.copyOf(stored, stored.length + 2);
        more[stored.length] = "enum Status[SENT]";
        more[stored.length + 1] = "family Shape = Square";

        assertThat(new SchemaComparison(schema(stored), schema(more), name -> false).compareStoredData())
                .isEmpty();
    }

    @Test
    void an_application_type_named_like_a_scalar_is_not_compared_as_a_scalar() {
        assertThat(new SchemaComparison(
                                schema("event Hired(hero: Character)", "state long", "record Character(level: long)"),
                                schema("event Hired(hero: Character)", "state long", "record Character(level: int)"),
                                name -> false)
                        .compareStoredData())
                .hasSize(1);
    }

    @Test
    void switching_between_event_sourced_and_durable_storage_is_reported() {
        assertThat(new SchemaComparison(
                                schema("state long"), schema("event Added(by: long)", "state long"), name -> false)
                        .compareStoredData())
                .extracting(Incompatibility::description)
                .containsExactly("its entities are stored by their state, which this release would not read");
    }

    private static List<Incompatibility> stored(String writer, String reader) {
        return new SchemaComparison(schema(writer, "state long"), schema(reader, "state long"), name -> false)
                .compareStoredData();
    }

    private static EntitySchema schema(String... lines) {
        return EntitySchema.parse(
                        List.of(lines).stream().map(line -> "Purse " + line).toList())
                .get("Purse");
    }
}
