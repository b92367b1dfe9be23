package dev.muster.runtime.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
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

    @Test
    void an_unconditional_write_passes_other_writes_and_is_never_applied_twice() {
        CellState.Content unconditional = new CellState.Content(-1, "text", new byte[] {7});
        CellState overtaken = CellState.EMPTY.applyWrite(1, new CellState.Content(1, "text", new byte[] {1}));

        CellState later = overtaken.applyWrite(2, unconditional);

        assertThat(later.content().bytes()).containsExactly(7);
        for (int version = 3; version < 2 * CellState.MAX_REMEMBERED_WRITES; version++) {
            later = later.applyWrite(version, new CellState.Content(version, "text", new byte[0]));
            assertThat(later.applyWrite(2, unconditional).content().version()).isEqualTo(version);
        }
    }
}
