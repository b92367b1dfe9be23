package dev.muster.runtime.config;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.address.HostName;
import dev.muster.runtime.settings.NodeSettings;
import java.util.Collection;

/**
 * Chooses the spelling of the host that a node advertises. Pekko accepts messages for only one spelling of an address,
 * and other nodes use the spelling in the shared list of contact points. A node that is in that list therefore adopts
 * its spelling, and any other node uses the normalized form.
 */
final class AdvertisedHost {
    private AdvertisedHost() {}

    /** Returns the host to advertise, given the contact points that are known at startup. */
    static String choose(NodeSettings.Address address, Collection<ContactPoint> knownContacts) {
        HostName host = HostName.of(address.host());
        return knownContacts.stream()
                .filter(contact -> contact.port() == address.port())
                .filter(contact -> refersToSameHost(host, HostName.of(contact.host())))
                .findFirst()
                .map(ContactPoint::host)
                .orElseGet(() -> HostName.canonicalize(new ContactPoint(address.host(), 1))
                        .host());
    }

    /**
     * A wildcard address cannot be advertised, but it matches a loopback contact point, because the node listens there
     * too.
     */
    private static boolean refersToSameHost(HostName host, HostName contactHost) {
        return host.isSameAs(contactHost) || (host.isWildcard() && contactHost.isLoopback());
    }
}
