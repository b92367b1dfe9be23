package dev.muster.membership.formation;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.discovery.ContactPointDiscovery;
import dev.muster.membership.discovery.DnsDiscovery;
import dev.muster.membership.discovery.FileDiscovery;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.SortedSet;

/** Contact points as somebody has written them down, which can be read before a node starts. */
public final class ContactSourceReader {
    private ContactSourceReader() {}

    /** Those in a list or a file; none if there are others, or nobody can read them now. */
    public static SortedSet<ContactPoint> readStaticContacts(ContactSource source) {
        try {
            return source instanceof ContactSource.Dns
                    ? Collections.emptySortedSet()
                    : createDiscovery(source).lookup().contacts();
        } catch (IOException unreadable) {
            return Collections.emptySortedSet();
        }
    }

    /** What reads {@code source}. */
    static ContactPointDiscovery createDiscovery(ContactSource source) {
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
