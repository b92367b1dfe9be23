package dev.muster.membership.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.address.HostName;
import java.io.IOException;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class SelfAliasDiscoveryTest {
    private static final ContactPoint SELF = new ContactPoint("app-1", 7_000);

    @Test
    void replaces_an_alias_of_this_node_with_its_canonical_address_and_warns() throws IOException {
        SelfAliasDiscovery aliasDiscovery = listed("127.0.0.1", "127.0.0.1");

        ContactPointDiscovery.LookupResult result = aliasDiscovery.lookup();

        assertThat(result.contacts()).containsExactly(new ContactPoint("127.0.0.1", 7_001), SELF);
        assertThat(result.warnings())
                .containsExactly("contact point [127.0.0.1:7000] refers to this node, but other nodes can "
                        + "reach it only as [app-1:7000]; use the same host name in muster.host and in "
                        + "the contact points");
        assertThat(aliasDiscovery.aliases()).containsExactly(HostName.of("127.0.0.1"));
    }

    @Test
    void a_node_bound_to_the_wildcard_address_treats_local_addresses_as_aliases() throws IOException {
        assertThat(listed("127.0.0.1", "0.0.0.0").lookup().contacts()).contains(SELF);
    }

    @Test
    void host_names_are_resolved_only_from_the_second_lookup_on() throws IOException {
        SelfAliasDiscovery aliasDiscovery = listed("localhost", "127.0.0.1");

        assertThat(aliasDiscovery.lookup().contacts()).doesNotContain(SELF);
        assertThat(aliasDiscovery.lookup().contacts()).contains(SELF);
    }

    @Test
    void another_address_on_the_same_machine_is_not_an_alias() throws IOException {
        assertThat(listed("127.0.0.2", "127.0.0.1").lookup().warnings()).isEmpty();
    }

    private static SelfAliasDiscovery listed(String host, String bindHost) {
        return new SelfAliasDiscovery(
                ContactPointDiscovery.fixed(
                        new TreeSet<>(List.of(new ContactPoint(host, 7_000), new ContactPoint(host, 7_001)))),
                SELF,
                new ContactPoint(bindHost, 7_000));
    }
}
