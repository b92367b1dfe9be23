package dev.muster.entityapi.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProtobufSchemaTest {
    private static final ProtobufSchema WRITER = schema(
            "event:Posted Entry",
            "Entry 1 enum:Kind",
            "Entry 2 repeated:message:Entry",
            "Entry 7 string",
            "Kind -1 constant",
            "Kind 0 constant",
            "Kind 1 constant");

    @Test
    void finds_unknown_fields_and_constants_under_the_readers_names() {
        ProtobufSchema reader =
                schema("event:Posted Line", "Line 1 enum:Sort", "Line 2 repeated:message:Line", "Sort 0 constant");

        assertThat(reader.compareWith(WRITER).unknownInStored())
                .extracting(part -> part.recordName() + part.name())
                .containsExactly("Line#7", "Sort#-1", "Sort#1");
        assertThat(reader.compareWith(WRITER).conflicts()).isEmpty();
    }

    @Test
    void a_reserved_number_counts_as_dropped() {
        ProtobufSchema reader = schema(
                "event:Posted Entry",
                "Entry 1 enum:Kind",
                "Entry 2-9 reserved",
                "Kind -2--1 reserved",
                "Kind 0 constant",
                "Kind 1-1 reserved");

        assertThat(reader.compareWith(WRITER).unknown()).isEmpty();
    }

    @Test
    void a_changed_type_is_a_conflict_only_in_stored_data() {
        assertThat(schema("event:Posted Entry", "Entry 7 repeated:string")
                        .compareWith(WRITER)
                        .conflicts())
                .hasSize(1);
        assertThat(schema("request:Post Entry", "Entry 7 repeated:string")
                        .compareWith(WRITER)
                        .conflicts())
                .isEmpty();
    }

    private static ProtobufSchema schema(String... descriptions) {
        return new ProtobufSchema(
                "Book",
                Stream.of(descriptions)
                        .map(line -> ProtobufSchema.lineOf("Book", line))
                        .toList());
    }
}
