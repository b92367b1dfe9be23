package dev.muster.simulation.downing;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * Makes evidence about addresses false, in a combination drawn from the seed: cut links refuse connections, DNS omits
 * running nodes, and a clone runs with the address of another node. Also selects how an exit can be proved.
 *
 * @param portStatusAcrossCuts the result of probing a port across a cut link
 * @param exitProof how the exit of a process can be proved
 * @param hasWrongDns whether contact points come from a DNS server that gives incomplete answers during the faults
 * @param clonedAddress the address that a node on an additional host also uses during the faults, or {@link #NO_CLONE}
 */
record AddressFaults(PortStatus portStatusAcrossCuts, ExitProof exitProof, boolean hasWrongDns, int clonedAddress) {
    static final int NO_CLONE = -1;

    /** A network on which the operator has rightly declared the connections direct. */
    static final AddressFaults NONE =
            new AddressFaults(PortStatus.INCONCLUSIVE, ExitProof.DIRECT_CONNECTIONS, false, NO_CLONE);

    enum ExitProof {
        /** A refused connection proves an exit. */
        DIRECT_CONNECTIONS,
        /** All nodes share one lock directory. */
        SHARED_LOCKS,
        /** A restarted process has the lock directory of its predecessor. */
        LOCKS_PER_HOST,
        NONE
    }

    /** Draws the faults. Wrong DNS answers and clones concern formation, and only a store can make them harmless. */
    static AddressFaults random(long seed, int addressCount, boolean hasStore) {
        SplittableRandom random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 41);
        ExitProof proof = ExitProof.values()[random.nextInt(ExitProof.values().length)];
        return proof == ExitProof.DIRECT_CONNECTIONS
                ? NONE
                : new AddressFaults(
                        random.nextInt(3) == 0 ? PortStatus.INCONCLUSIVE : PortStatus.REFUSED,
                        proof,
                        hasStore && random.nextBoolean(),
                        hasStore && random.nextBoolean() ? random.nextInt(addressCount) : NO_CLONE);
    }

    /** Returns a random part of {@code contacts}. */
    static SortedSet<ContactPoint> drawWrongAnswer(SortedSet<ContactPoint> contacts, SplittableRandom random) {
        SortedSet<ContactPoint> answer = new TreeSet<>(contacts);
        answer.removeIf(contact -> random.nextInt(3) == 0);
        return answer;
    }
}
