package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.Field;
import org.junit.jupiter.api.Test;

class FinalFieldsTest {
    /** Every JDK denies the mutation of a record's field. */
    record Frozen(int count) {}

    @Test
    void a_field_whose_mutation_is_denied_is_refused_with_the_flag() throws NoSuchFieldException {
        Field field = Frozen.class.getDeclaredField("count");
        field.setAccessible(true);

        assertThatThrownBy(() -> FinalFields.requireAssignable(field))
                .hasMessageContainingAll("Frozen.count", "--enable-final-field-mutation=ALL-UNNAMED");
    }
}
