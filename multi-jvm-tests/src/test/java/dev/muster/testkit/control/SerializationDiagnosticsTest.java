package dev.muster.testkit.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.testkit.process.RemoteCall;
import dev.muster.testkit.process.Tally;
import java.io.Serializable;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SerializationDiagnosticsTest {
    /** An instance field, so that a lambda that uses it captures the test instance. */
    private final String greeting = "hello";

    private record Holder(String name, Object held) implements Serializable {}

    @Test
    void reports_that_a_lambda_using_a_test_field_captures_this() {
        RemoteCall<Tally, String> call = tally -> greeting;

        assertThatThrownBy(() -> ControlSerializer.serialize(call, "a call on n1"))
                .isInstanceOf(RefusedCallException.class)
                .hasMessage("a call on n1 cannot be sent: the lambda in " + SerializationDiagnosticsTest.class.getName()
                        + ".reports_that_a_lambda_using_a_test_field_captures_this captures 'this', a "
                        + SerializationDiagnosticsTest.class.getName() + ", which is not serializable. "
                        + "Capture and return plain values: strings, numbers, lists, serializable records.");
    }

    @Test
    void reports_a_captured_variable_by_position_and_type() {
        Object local = new Object();
        RemoteCall<Tally, String> call = tally -> local.toString();

        assertThatThrownBy(() -> ControlSerializer.serialize(call, "a call"))
                .hasMessageContaining("captures variable 1, a java.lang.Object, which is not serializable");
    }

    @Test
    void a_field_deep_in_a_captured_value_is_named() {
        Holder holder = new Holder("outer", List.of(new Holder("inner", Thread.currentThread())));
        RemoteCall<Tally, String> call = tally -> holder.toString();

        assertThatThrownBy(() -> ControlSerializer.serialize(call, "a call"))
                .hasMessageContaining(
                        "captures variable 1, and field 'held' of an element of field 'held' of variable 1 is a "
                                + "java.lang.Thread, which is not serializable");
    }

    @Test
    void a_value_in_a_map_is_found() {
        assertThatThrownBy(() -> ControlSerializer.serialize(Map.of("k", new Holder("x", new Object())), "the result"))
                .hasMessageContaining("field 'held' of an element of it is a java.lang.Object");
    }

    @Test
    void plain_values_are_serialized() throws Exception {
        List<String> words = List.of("a", "b");
        long number = 3;
        RemoteCall<Tally, String> call = tally -> words + " " + number + " " + tally.add(number);

        @SuppressWarnings("unchecked") // Deserialization returns the type that was serialized.
        RemoteCall<Tally, String> copy =
                (RemoteCall<Tally, String>) ControlSerializer.deserialize(ControlSerializer.serialize(call, "a call"));

        assertThat(copy).isNotSameAs(call);
        assertThat(copy.call(new Tally())).isEqualTo("[a, b] 3 3");
    }
}
