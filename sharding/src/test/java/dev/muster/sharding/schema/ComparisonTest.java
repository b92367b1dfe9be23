package dev.muster.sharding.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.muster.sharding.schema.Finding.Severity;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ComparisonTest {
    @Test
    void a_new_component_and_a_removed_one_of_another_type_lose_nothing() {
        assertThat(stored("event Added(cents: long, note: String)", "event Added(cents: long, count: int)"))
                .isEmpty();
    }

    @Test
    void a_required_property_must_be_written_and_not_nullable() {
        assertThat(stored("event Added(note: String?)", "event Added(note: String!, tags: List<String>!)"))
                .extracting(Finding::severity)
                .containsExactly(Severity.SOME, Severity.ALL);
    }

    @Test
    void the_types_of_required_and_nullable_properties_are_still_compared() {
        assertThat(stored("event Added(cents: long!)", "event Added(cents: Integer?)"))
                .extracting(Finding::severity)
                .containsExactly(Severity.LARGE_NUMBERS);
    }

    @Test
    void a_value_without_a_required_property_is_not_readable() {
        Reading reading = new Reading(forms("event Added(note: String!)", "state long"));

        assertThat(reading.unknownInEvent("Added", JsonNodeFactory.instance.objectNode()))
                .contains("a missing value for the component note");
    }

    @Test
    void a_component_that_may_have_been_renamed_is_found() {
        assertThat(stored("event Joined(mail: String)", "event Joined(email: String)"))
                .singleElement()
                .satisfies(finding -> assertThat(finding.toString())
                        .contains(
                                "component mail of the event Joined is not read, and email is new", "@Wire(\"mail\")"));
    }

    @Test
    void a_name_that_the_code_states_is_no_renamed_component() {
        assertThat(new Comparison(
                                forms("event Joined(mail: String)", "state long"),
                                forms("event Joined(email: String)", "state long"),
                                Set.of("email")::contains)
                        .stored())
                .isEmpty();
    }

    @Test
    void a_number_may_become_wider_and_not_narrower() {
        assertThat(stored("event Added(cents: int)", "event Added(cents: long)"))
                .isEmpty();
        assertThat(stored("event Added(cents: int)", "event Added(cents: double)"))
                .isEmpty();
        assertThat(stored("event Added(cents: double)", "event Added(cents: long)"))
                .extracting(Finding::severity)
                .containsExactly(Severity.LARGE_NUMBERS);
        assertThat(stored("event Added(cents: Long)", "event Added(cents: int)"))
                .extracting(Finding::sentence)
                .containsExactly(
                        "component cents of the event Added is written as Long and read as int, which cannot hold every"
                                + " value");
    }

    @Test
    void a_text_is_no_number() {
        assertThat(stored("event Added(cents: String)", "event Added(cents: long)"))
                .extracting(Finding::severity)
                .containsExactly(Severity.ALL);
    }

    @Test
    void a_date_may_become_text_and_not_every_text_is_a_date() {
        assertThat(stored("event Placed(at: LocalDateTime)", "event Placed(at: String)"))
                .isEmpty();
        assertThat(stored("event Placed(at: String)", "event Placed(at: LocalDateTime)"))
                .extracting(Finding::severity)
                .containsExactly(Severity.SOME);
        assertThat(stored("event Placed(at: LocalDateTime)", "event Placed(at: long)"))
                .extracting(Finding::severity)
                .containsExactly(Severity.ALL);
    }

    @Test
    void an_event_that_went_away_is_found_unless_it_is_still_read() {
        assertThat(stored("event Added(cents: long)", "event Paid(cents: long)"))
                .extracting(Finding::sentence)
                .containsExactly("the event Added is stored, and cannot be read");
        assertThat(new Comparison(
                                forms("event Added(cents: long)", "state long"),
                                forms("event Added@2(cents: long)", "earlier event Added(cents: long)", "state long"),
                                name -> false)
                        .stored())
                .isEmpty();
    }

    @Test
    void constants_and_members_of_families_that_went_away_are_found_wherever_they_are() {
        List<Finding> found = new Comparison(
                        forms(
                                "event Painted(items: Map<String, List<Item>>)",
                                "state long",
                                "record Item(color: Color, shape: Shape)",
                                "enum Color[RED, GREEN]",
                                "family Shape = Circle | Square",
                                "record Circle(radius: int)",
                                "record Square(side: int)"),
                        forms(
                                "event Painted(items: Map<String, List<Item>>)",
                                "state long",
                                "record Item(color: Color, shape: Shape)",
                                "enum Color[GREEN, BLUE]",
                                "family Shape = Circle",
                                "record Circle(radius: byte)"),
                        name -> false)
                .stored();

        assertThat(found)
                .extracting(Finding::sentence)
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
        assertThat(new Comparison(
                                forms("event Grown(tree: Tree)", "state long", "record Tree(left: Tree, size: long)"),
                                forms("event Grown(tree: Tree)", "state long", "record Tree(left: Tree, size: int)"),
                                name -> false)
                        .stored())
                .hasSize(1);
    }

    @Test
    void a_state_counts_where_it_is_all_there_is() {
        assertThat(new Comparison(forms("state long"), forms("state int"), name -> false).stored())
                .extracting(Finding::sentence)
                .containsExactly("the state is written as long and read as int, which cannot hold every value");
        assertThat(new Comparison(
                                forms("event Added(cents: long)", "state long"),
                                forms("event Added(cents: long)", "state int"),
                                name -> false)
                        .stored())
                .isEmpty();
        assertThat(new Comparison(forms("state long"), forms("state@2 int"), name -> false).stored())
                .extracting(Finding::cure)
                .containsExactly("declare upcastState(...) for it");
        assertThat(new Comparison(forms("state long"), forms("state@2 int", "earlier state long"), name -> false)
                        .stored())
                .isEmpty();
    }

    @Test
    void a_request_that_may_have_been_renamed_is_found() {
        assertThat(new Comparison(
                                forms("request Add(by: long) -> long", "request Get() -> long"),
                                forms("request Deposit(by: long) -> long", "request Read() -> long"),
                                name -> false)
                        .requests())
                .extracting(Finding::sentence)
                .containsExactly("the request Add is not known, and Deposit is new");
    }

    @Test
    void requests_that_only_one_side_knows_are_no_contradiction() {
        assertThat(new Comparison(
                                forms("request Add(by: long) -> long", "request Old() -> void"),
                                forms("request Add(by: long, why: String) -> long", "request New() -> void"),
                                name -> false)
                        .requests())
                .isEmpty();
        Comparison contradiction = new Comparison(
                forms("request Add(by: long) -> Total", "record Total(cents: long)"),
                forms("request Add(by: LocalDate) -> String"),
                name -> false);
        assertThat(contradiction.requests()).extracting(Finding::severity).containsExactly(Severity.ALL);
        assertThat(contradiction.replies()).extracting(Finding::severity).containsExactly(Severity.ALL);
    }

    @Test
    void what_has_not_changed_is_readable_whatever_it_is() {
        Forms forms = forms(
                "event Played(data: byte[], parts: byte[][], hero: Character, page: Page, status: Status)",
                "state long",
                "record Character(level: int)",
                "record Page(content: String)",
                "record Page(content: Status)",
                "enum Status[OPEN]",
                "enum Status[SENT]");

        assertThat(new Comparison(forms, forms, name -> false).stored()).isEmpty();
    }

    @Test
    void a_new_type_with_the_name_of_a_stored_one_takes_nothing_from_it() {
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

        assertThat(new Comparison(forms(stored), forms(more), name -> false).stored())
                .isEmpty();
    }

    @Test
    void a_type_with_the_name_of_a_plain_value_is_compared_as_what_it_is() {
        assertThat(new Comparison(
                                forms("event Hired(hero: Character)", "state long", "record Character(level: long)"),
                                forms("event Hired(hero: Character)", "state long", "record Character(level: int)"),
                                name -> false)
                        .stored())
                .hasSize(1);
    }

    @Test
    void events_are_not_looked_for_where_states_are() {
        assertThat(new Comparison(forms("state long"), forms("event Added(by: long)", "state long"), name -> false)
                        .stored())
                .extracting(Finding::sentence)
                .containsExactly("its entities are stored by their state, which this release would not look for");
    }

    private static List<Finding> stored(String writer, String reader) {
        return new Comparison(forms(writer, "state long"), forms(reader, "state long"), name -> false).stored();
    }

    private static Forms forms(String... lines) {
        return Forms.parse(List.of(lines).stream().map(line -> "Purse " + line).toList())
                .get("Purse");
    }
}
