package dev.muster.entities.storage;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EntityGenerationsTest {
    @ParameterizedTest(name = "after event {0} a life ends with {1}")
    @CsvSource({"0, 1048576", "7, 1048576", "1048575, 1048576", "1048576, 2097152", "1048577, 2097152"})
    void a_generation_ends_after_its_last_event(long last, long end) {
        assertThat(EntityGenerations.generationEnd(last)).isEqualTo(end);
    }

    @ParameterizedTest(name = "snapshot {0}, and no event up to {1}: {2}")
    @CsvSource({
        "7,       7,       false",
        "7,       1048576, true",
        "1048576, 1048576, false",
        "1048579, 1048579, false",
        "1048579, 2097152, true",
        "7,       9,       false"
    })
    void a_snapshot_is_valid_unless_a_generation_has_ended_since(long snapshot, long before, boolean hasEnded) {
        assertThat(EntityGenerations.hasGenerationEnded(snapshot, before)).isEqualTo(hasEnded);
    }

    @Test
    void deleting_old_events_never_looks_like_the_end_of_a_generation() {
        assertThat(EntityGenerations.adjustDeletionLimit(100)).isEqualTo(100);
        assertThat(EntityGenerations.hasGenerationEnded(
                        0, EntityGenerations.adjustDeletionLimit(EntityGenerations.GENERATION_SPACING)))
                .isFalse();
    }
}
