package dev.muster.runtime.config;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.address.HostName;
import dev.muster.runtime.NodeSettings;
import java.util.Collection;

/**
 * By which spelling of its address a node is known. It answers to one only, and others look for it as it is spelled where they all find their
 * contact points; who is not there has the normal form.
 */
final class AdvertisedHost {
    private AdvertisedHost() {}

    /** The host to be known by; {@code knownContacts} are the contact points that are known already. */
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

    /** All addresses of a machine are no name, but its loopback address fits where others look for it there. */
    private static boolean refersToSameHost(HostName host, HostName contactHost) {
        return host.isSameAs(contactHost) || (host.isWildcard() && contactHost.isLoopback());
    }
}
