package dev.muster.runtime.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CellStateTest {
    @ParameterizedTest
    @CsvSource({"300, 300, WRITTEN", "45, 45, WRITTEN", "-1, 45, CONFLICT", "44, 44, FORGOTTEN", "-1, 302, CONFLICT"})
    void a_write_out_of_turn_changes_nothing_and_learns_what_became_of_it(
            long writer, long version, CellState.WriteResult result) {
        CellState state = CellState.EMPTY;
        for (long each = 1; each <= 300; each++) {
            state = state.written(each, new CellState.Content(each, "", new byte[0]));
        }

        assertThat(state.written(writer, new CellState.Content(version, "", new byte[0])))
                .isSameAs(state);
        assertThat(state.resultOf(writer, version)).isEqualTo(result);
    }
}
