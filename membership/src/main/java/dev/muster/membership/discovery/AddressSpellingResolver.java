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
 * Merges contact points that are different spellings of the same address, and chooses the spelling to use. A node
 * responds to only one spelling of its address: the one in its own contact list if it appears there, and otherwise the
 * normalized form. Not thread safe.
 */
final class AddressSpellingResolver {
    private final ContactPoint self;
    private final Set<HostName> aliases;
    private int round;

    /**
     * Creates a resolver for the node at {@code self}.
     *
     * @param aliases a live view of the other names of this node's host; more may be added later
     */
    AddressSpellingResolver(ContactPoint self, Set<HostName> aliases) {
        this.self = self;
        this.aliases = aliases;
    }

    /** Switches to the other spelling for addresses at which no node has been found. */
    void nextRound() {
        round++;
    }

    /**
     * Returns the contact points, using the canonical address for this node and for live nodes, and the configured
     * spelling for all others.
     */
    SortedSet<ContactPoint> resolveToKnown(Collection<ContactPoint> contacts, Collection<NodeId> liveNodes) {
        return resolve(contacts, liveNodes, UnaryOperator.identity());
    }

    /**
     * Like {@link #resolveToKnown}, but addresses at which no node has been found alternate between the configured and
     * the normalized spelling from round to round. A node that is in the list starts with the configured spelling,
     * because the other listed nodes share that list.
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
