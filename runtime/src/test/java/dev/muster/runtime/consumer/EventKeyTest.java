package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.persistence.EntityEvent;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class EventKeyTest {
    @Test
    void a_key_that_fits_is_the_id_and_the_sequence_number() {
        String persistenceId = "Page|" + "x".repeat(IdempotencyKey.MAX_LENGTH - "Page|#17".length());

        assertThat(EntityEvent.keyOf(persistenceId, 17, 0)).isEqualTo(persistenceId + "#17");
    }

    @Test
    void the_keys_of_long_ids_are_valid_for_once_and_distinct() {
        Set<String> keys = new HashSet<>();
        for (String prefix : Set.of("", "x")) { // One of them puts the cut into a surrogate pair.
            for (String end : Set.of("a", "b")) {
                for (long sequenceNr : Set.of(1L, 2L, Long.MAX_VALUE)) {
                    String id = prefix + Character.toString(0x1F600).repeat(200) + end;
                    String key = new EventRef("Page", id, sequenceNr, "Visited").key();

                    assertThat(new IdempotencyKey(key, 0).text())
                            .isEqualTo(new EntityErasure("Page|" + id, sequenceNr).key());
                    assertThat(keys.add(key)).isTrue();
                }
            }
        }
    }
}
