package dev.muster.runtime.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CellStateTest {
    @ParameterizedTest
    @CsvSource({"300, 300, WRITTEN", "45, 45, WRITTEN", "-1, 45, CONFLICT", "44, 44, FORGOTTEN", "-1, 302, CONFLICT"})
    void a_write_with_a_stale_version_changes_nothing_and_gets_its_original_result(
            long writer, long version, CellState.WriteResult result) {
        CellState state = CellState.EMPTY;
        for (long each = 1; each <= 300; each++) {
            state = state.applyWrite(each, new CellState.Content(each, "", new byte[0]));
        }

        assertThat(state.applyWrite(writer, new CellState.Content(version, "", new byte[0])))
                .isSameAs(state);
        assertThat(state.resultOfWrite(writer, version)).isEqualTo(result);
    }
}
