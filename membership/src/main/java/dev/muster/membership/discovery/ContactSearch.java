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
public final class ContactSearch {
    /** How many contact points that the source names no more are still looked for. */
    private static final int MOST_FORMER = 64;

    private final ContactPoint self;
    private final Spelling spelling;
    private final Consumer<Collection<ContactPoint>> seek;
    private final Set<ContactPoint> sought = new LinkedHashSet<>();

    /** {@code seek} is told all that are to be looked for, with each change. */
    public ContactSearch(ContactPoint self, Recognition recognition, Consumer<Collection<ContactPoint>> seek) {
        this.self = self;
        this.spelling = new Spelling(self, recognition.aliases());
        this.seek = seek;
    }

    /** The source has answered. Returns {@code contacts} as they are looked for this time. */
    public SortedSet<ContactPoint> answered(SortedSet<ContactPoint> contacts, Collection<NodeId> seen) {
        contacts.forEach(sought::remove);
        while (sought.size() > MOST_FORMER) {
            sought.remove(sought.iterator().next());
        }
        sought.addAll(contacts);
        seekOthers(seen);
        SortedSet<ContactPoint> spelled = spelling.sought(contacts, seen);
        spelling.nextTurn();
        return spelled;
    }

    /** Members in the record are looked for like contact points, so a node whose only contact point is itself finds its cluster. */
    public void recorded(Collection<NodeId> voters, Collection<NodeId> seen) {
        List<ContactPoint> others = voters.stream()
                .limit(MOST_FORMER)
                .map(NodeId::contactPoint)
                .filter(contact -> !contact.equals(self))
                .toList();
        if (sought.addAll(others)) {
            seekOthers(seen);
        }
    }

    /** {@code contacts}, each as the node there is known. */
    public SortedSet<ContactPoint> known(SortedSet<ContactPoint> contacts, Collection<NodeId> seen) {
        return spelling.known(contacts, seen);
    }

    private void seekOthers(Collection<NodeId> seen) {
        SortedSet<ContactPoint> others = spelling.sought(sought, seen);
        others.remove(self);
        seek.accept(others);
    }
}
