package dev.muster.membership.formation;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.discovery.Discovery;
import dev.muster.membership.discovery.DnsDiscovery;
import dev.muster.membership.discovery.FileDiscovery;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.SortedSet;

/** Contact points as somebody has written them down, which can be read before a node starts. */
public final class WrittenContacts {
    private WrittenContacts() {}

    /** Those in a list or a file; none if there are others, or nobody can read them now. */
    public static SortedSet<ContactPoint> in(ContactSource source) {
        try {
            return source instanceof ContactSource.Dns
                    ? Collections.emptySortedSet()
                    : discoveryOf(source).ask().contacts();
        } catch (IOException unreadable) {
            return Collections.emptySortedSet();
        }
    }

    /** What reads {@code source}. */
    static Discovery discoveryOf(ContactSource source) {
        if (source instanceof ContactSource.Listed listed) {
            return Discovery.listed(listed.contacts());
        } else if (source instanceof ContactSource.Dns dns) {
            return new DnsDiscovery(dns.name(), dns.port());
        } else if (source instanceof ContactSource.File file) {
            return new FileDiscovery(Path.of(file.path()));
        }
        throw new AssertionError("unhandled " + source);
    }
}
