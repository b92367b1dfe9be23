package dev.muster.membership.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ContactPointSearchTest {
    private static final ContactPoint SELF = new ContactPoint("127.0.0.1", 1);
    private static final ContactPoint STAYING = new ContactPoint("127.0.0.1", 2);
    private static final ContactPoint FORMER = new ContactPoint("127.0.0.1", 3);
    private static final NodeId VOTER = new NodeId("127.0.0.1", 4, 1);

    private final List<ContactPoint> searched = new ArrayList<>();

    @Test
    void former_contact_points_and_voters_expire() {
        ContactPointSearch search = new ContactPointSearch(
                SELF, new SelfAliasDiscovery(ContactPointDiscovery.fixed(new TreeSet<>()), SELF, SELF), contacts -> {
                    searched.clear();
                    searched.addAll(contacts);
                });
        search.onContactsDiscovered(0, new TreeSet<>(List.of(STAYING, FORMER)), List.of());
        search.addRecordedVoters(0, List.of(VOTER), List.of());
        long expiryNanos = ContactPointSearch.FORMER_CONTACT_LIFETIME.toNanos();

        search.onContactsDiscovered(expiryNanos - 1, new TreeSet<>(List.of(STAYING)), List.of());
        assertThat(searched).containsExactly(STAYING, FORMER, VOTER.contactPoint());
        search.onContactsDiscovered(expiryNanos, new TreeSet<>(List.of(STAYING)), List.of());
        assertThat(searched).containsExactly(STAYING);
    }
}
