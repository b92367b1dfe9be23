package dev.muster.membership.discovery;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.address.HostName;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/**
 * Tells which contact points are one, however each is written. A node answers to one spelling of its address only: that of the list
 * it is in, or else the normal form. Not thread safe.
 */
final class AddressSpellingResolver {
    private final ContactPoint self;
    private final Set<HostName> aliases;
    private int round;

    /**
     * For the node at {@code self}.
     *
     * @param aliases other names of its host, which may grow
     */
    AddressSpellingResolver(ContactPoint self, Set<HostName> aliases) {
        this.self = self;
        this.aliases = aliases;
    }

    /** Where nobody is seen, the other spelling is tried from now on. */
    void nextRound() {
        round++;
    }

    /** The contact points, each as the node there is known, if it is this one or is seen, and else as it is written. */
    SortedSet<ContactPoint> resolveToKnown(Collection<ContactPoint> contacts, Collection<NodeId> liveNodes) {
        return resolve(contacts, liveNodes, UnaryOperator.identity());
    }

    /**
     * The same, but where nobody is seen as written and in normal form by turns. Who is in the list shares its spelling with the
     * others there, and begins with that.
     */
    SortedSet<ContactPoint> resolveForSearch(Collection<ContactPoint> contacts, Collection<NodeId> liveNodes) {
        boolean useNormalized = (round % 2 == 0) != contacts.stream().anyMatch(this::isSelf);
        return resolve(contacts, liveNodes, useNormalized ? this::normalize : UnaryOperator.identity());
    }

    private SortedSet<ContactPoint> resolve(
            Collection<ContactPoint> contacts,
            Collection<NodeId> liveNodes,
            UnaryOperator<ContactPoint> fallbackSpelling) {
        Map<ContactPoint, ContactPoint> spellingByNormalized = new HashMap<>();
        liveNodes.forEach(node -> spellingByNormalized.put(normalize(node.contactPoint()), node.contactPoint()));
        SortedSet<ContactPoint> resolved = new TreeSet<>();
        for (ContactPoint contact : contacts) {
            resolved.add(
                    isSelf(contact)
                            ? self
                            : spellingByNormalized.computeIfAbsent(
                                    normalize(contact), normalized -> fallbackSpelling.apply(contact)));
        }
        return resolved;
    }

    private ContactPoint normalize(ContactPoint contact) {
        boolean isLocalAlias = aliases.contains(HostName.of(contact.host()));
        return isLocalAlias ? new ContactPoint(self.host(), contact.port()) : HostName.canonicalize(contact);
    }

    private boolean isSelf(ContactPoint contact) {
        return contact.port() == self.port() && HostName.of(contact.host()).isSameAs(HostName.of(self.host()));
    }
}
