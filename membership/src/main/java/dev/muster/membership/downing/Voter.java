package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A member, as far as downing cares.
 *
 * @param node which run of which process
 * @param phase where it stands in its life
 * @param age its place in the order in which members became up, the oldest lowest; {@link #NOT_YET} before it is up
 * @param roles what it was started for
 */
public record Voter(NodeId node, Phase phase, int age, SortedSet<String> roles) {
    /** The age of a member that is not up yet. */
    public static final int NOT_YET = Integer.MAX_VALUE;

    /** Checks the age and copies the roles. */
    public Voter {
        if (age < 0) {
            throw new IllegalArgumentException("age must be at least 0, was " + age);
        }
        roles = Collections.unmodifiableSortedSet(new TreeSet<>(roles));
    }

    /** A member without roles. */
    public static Voter of(NodeId node, Phase phase, int age) {
        return new Voter(node, phase, age, Collections.emptySortedSet());
    }

    /** Whether it has ever been up. */
    public boolean hasBeenUp() {
        return age != NOT_YET;
    }

    /** The same member in another phase. */
    public Voter in(Phase newPhase) {
        return new Voter(node, newPhase, age, roles);
    }
}
