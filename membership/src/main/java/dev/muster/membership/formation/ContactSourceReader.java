package dev.muster.membership.formation;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.discovery.ContactPointDiscovery;
import dev.muster.membership.discovery.DnsDiscovery;
import dev.muster.membership.discovery.FileDiscovery;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.SortedSet;

/**
 * Creates the {@link ContactPointDiscovery} for a {@link ContactSource}, and reads the contact points that are
 * available before a node starts.
 */
public final class ContactSourceReader {
    private ContactSourceReader() {}

    /**
     * Returns the contact points of a list or a file. Returns an empty set for any other source, and for a file that
     * cannot be read.
     */
    public static SortedSet<ContactPoint> readStaticContacts(ContactSource source) {
        try {
            return source instanceof ContactSource.Dns || source instanceof ContactSource.Store
                    ? Collections.emptySortedSet()
                    : createDiscovery(source).lookup().contacts();
        } catch (IOException unreadable) {
            return Collections.emptySortedSet();
        }
    }

    /** Creates the discovery for any source except the store. */
    public static ContactPointDiscovery createDiscovery(ContactSource source) {
        if (source instanceof ContactSource.Listed listed) {
            return ContactPointDiscovery.fixed(listed.contacts());
        } else if (source instanceof ContactSource.Dns dns) {
            return new DnsDiscovery(dns.name(), dns.port());
        } else if (source instanceof ContactSource.File file) {
            return new FileDiscovery(Path.of(file.path()));
        }
        throw new AssertionError("Unhandled contact source " + source);
    }
}
