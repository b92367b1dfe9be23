package dev.muster.membership.discovery;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Consumer;

/** Which contact points the failure detector looks for: those of the newest answer, some former ones, and recorded members. Not thread safe. */
public final class ContactPointSearch {
    /** How many contact points that the source names no more are still looked for. */
    private static final int MAX_EXTRA_CONTACTS = 64;

    private final ContactPoint self;
    private final AddressSpellingResolver spellingResolver;
    private final Consumer<Collection<ContactPoint>> searchListener;
    private final Set<ContactPoint> searchTargets = new LinkedHashSet<>();

    /** {@code searchListener} is told all that are to be looked for, with each change. */
    public ContactPointSearch(
            ContactPoint self, SelfAliasDiscovery aliasDiscovery, Consumer<Collection<ContactPoint>> searchListener) {
        this.self = self;
        this.spellingResolver = new AddressSpellingResolver(self, aliasDiscovery.aliases());
        this.searchListener = searchListener;
    }

    /** The source has answered. Returns {@code contacts} as they are looked for this time. */
    public SortedSet<ContactPoint> onContactsDiscovered(
            SortedSet<ContactPoint> contacts, Collection<NodeId> liveNodes) {
        contacts.forEach(searchTargets::remove);
        while (searchTargets.size() > MAX_EXTRA_CONTACTS) {
            searchTargets.remove(searchTargets.iterator().next());
        }
        searchTargets.addAll(contacts);
        publishSearchTargets(liveNodes);
        SortedSet<ContactPoint> resolved = spellingResolver.resolveForSearch(contacts, liveNodes);
        spellingResolver.nextRound();
        return resolved;
    }

    /** Members in the record are looked for like contact points, so a node whose only contact point is itself finds its cluster. */
    public void addRecordedVoters(Collection<NodeId> voters, Collection<NodeId> liveNodes) {
        List<ContactPoint> others = voters.stream()
                .limit(MAX_EXTRA_CONTACTS)
                .map(NodeId::contactPoint)
                .filter(contact -> !contact.equals(self))
                .toList();
        if (searchTargets.addAll(others)) {
            publishSearchTargets(liveNodes);
        }
    }

    /** {@code contacts}, each as the node there is known. */
    public SortedSet<ContactPoint> resolveToKnownAddresses(
            SortedSet<ContactPoint> contacts, Collection<NodeId> liveNodes) {
        return spellingResolver.resolveToKnown(contacts, liveNodes);
    }

    private void publishSearchTargets(Collection<NodeId> liveNodes) {
        SortedSet<ContactPoint> others = spellingResolver.resolveForSearch(searchTargets, liveNodes);
        others.remove(self);
        searchListener.accept(others);
    }
}
