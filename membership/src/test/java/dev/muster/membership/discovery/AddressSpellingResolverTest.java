package dev.muster.membership.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.address.HostName;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AddressSpellingResolverTest {
    private static final ContactPoint SELF = new ContactPoint("127.0.0.1", 7);

    @Test
    void this_node_and_live_nodes_resolve_to_their_canonical_addresses() {
        AddressSpellingResolver spellingResolver = new AddressSpellingResolver(SELF, Set.of());

        assertThat(spellingResolver.resolveToKnown(
                        List.of(
                                new ContactPoint("localhost", 7),
                                new ContactPoint("App-1", 8),
                                new ContactPoint("B", 9)),
                        List.of(new NodeId("app-1", 8, 1))))
                .containsExactly(SELF, new ContactPoint("B", 9), new ContactPoint("app-1", 8));
    }

    @Test
    void an_address_without_a_live_node_alternates_between_both_spellings() {
        AddressSpellingResolver spellingResolver = new AddressSpellingResolver(SELF, Set.of());
        List<ContactPoint> written = List.of(new ContactPoint("App-1", 8));

        assertThat(spellingResolver.resolveForSearch(written, List.of())).containsExactly(new ContactPoint("app-1", 8));
        spellingResolver.nextRound();
        assertThat(spellingResolver.resolveForSearch(written, List.of())).containsExactly(new ContactPoint("App-1", 8));
    }

    @Test
    void a_node_in_the_list_starts_with_the_configured_spelling() {
        AddressSpellingResolver spellingResolver = new AddressSpellingResolver(SELF, Set.of());

        assertThat(spellingResolver.resolveForSearch(List.of(SELF, new ContactPoint("App-1", 8)), List.of()))
                .containsExactly(SELF, new ContactPoint("App-1", 8));
    }

    @Test
    void contacts_at_an_alias_of_this_host_are_also_searched_at_its_canonical_name() {
        AddressSpellingResolver spellingResolver =
                new AddressSpellingResolver(new ContactPoint("app-1", 7), Set.of(HostName.of("127.0.0.1")));
        List<ContactPoint> written = List.of(new ContactPoint("127.0.0.1", 8));

        assertThat(spellingResolver.resolveForSearch(written, List.of())).containsExactly(new ContactPoint("app-1", 8));
        assertThat(spellingResolver.resolveToKnown(written, List.of(new NodeId("app-1", 8, 1))))
                .containsExactly(new ContactPoint("app-1", 8));
    }
}
