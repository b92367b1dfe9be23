package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class StateChangeTest {
    record Folder(String name, List<String> mails) {}

    @Test
    void a_mutable_element_that_was_created_lazily_is_kept_by_a_state_that_has_filled_it() {
        StateChange change = new StateChange(List.of(), List.of(new Folder("inbox", List.of())));

        assertThat(change.isContainedIn(List.of(new Folder("inbox", List.of("hello")))))
                .isTrue();
        assertThat(change.isContainedIn(List.of())).isFalse();
    }

    @Test
    void an_immutable_element_is_kept_only_by_an_equal_one() {
        StateChange change = new StateChange(List.of("a"), List.of("a", "b"));

        assertThat(change.isContainedIn(List.of("a", "b", "c"))).isTrue();
        assertThat(change.isContainedIn(List.of("a", "c"))).isFalse();
    }
}
