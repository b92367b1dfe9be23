package dev.muster.membership.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.address.HostName;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SpellingTest {
    private static final ContactPoint SELF = new ContactPoint("127.0.0.1", 7);

    @Test
    void this_node_and_those_that_are_seen_have_the_names_that_they_are_known_by() {
        Spelling spelling = new Spelling(SELF, Set.of());

        assertThat(spelling.known(
                        List.of(
                                new ContactPoint("localhost", 7),
                                new ContactPoint("App-1", 8),
                                new ContactPoint("B", 9)),
                        List.of(new NodeId("app-1", 8, 1))))
                .containsExactly(SELF, new ContactPoint("B", 9), new ContactPoint("app-1", 8));
    }

    @Test
    void who_is_not_seen_is_looked_for_by_both_spellings_in_turn() {
        Spelling spelling = new Spelling(SELF, Set.of());
        List<ContactPoint> written = List.of(new ContactPoint("App-1", 8));

        assertThat(spelling.sought(written, List.of())).containsExactly(new ContactPoint("app-1", 8));
        spelling.nextTurn();
        assertThat(spelling.sought(written, List.of())).containsExactly(new ContactPoint("App-1", 8));
    }

    @Test
    void who_is_in_the_list_begins_with_its_spelling() {
        Spelling spelling = new Spelling(SELF, Set.of());

        assertThat(spelling.sought(List.of(SELF, new ContactPoint("App-1", 8)), List.of()))
                .containsExactly(SELF, new ContactPoint("App-1", 8));
    }

    @Test
    void others_at_another_name_of_this_host_are_looked_for_at_its_own_too() {
        Spelling spelling = new Spelling(new ContactPoint("app-1", 7), Set.of(HostName.of("127.0.0.1")));
        List<ContactPoint> written = List.of(new ContactPoint("127.0.0.1", 8));

        assertThat(spelling.sought(written, List.of())).containsExactly(new ContactPoint("app-1", 8));
        assertThat(spelling.known(written, List.of(new NodeId("app-1", 8, 1))))
                .containsExactly(new ContactPoint("app-1", 8));
    }
}
