package dev.muster.simulation.downing;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;

/**
 * All runs that there may be, by number: those of the first life in the order of their addresses, then those of the second, and so
 * on. So the number says where a run lives.
 */
public final class Cast {
    private static final int PORT = 7_355;

    final int addresses;
    public final int runs;
    private final List<NodeId> nodes = new ArrayList<>();

    public Cast(int addresses, int lives) {
        if (addresses < 1 || addresses * lives > Bits.MOST) {
            throw new IllegalArgumentException("there must be 1 to 64 runs, were " + addresses + " times " + lives);
        }
        this.addresses = addresses;
        this.runs = addresses * lives;
        for (int run = 0; run < runs; run++) {
            nodes.add(new NodeId(nameOf(run % addresses), PORT, run + 1L));
        }
    }

    /** The names sort as the addresses do. */
    static String nameOf(int address) {
        return address < 10 ? "n" + address : "o" + address;
    }

    public NodeId node(int run) {
        return nodes.get(run);
    }

    public int run(NodeId node) {
        return (int) node.uid() - 1;
    }

    int addressOf(int run) {
        return run % addresses;
    }

    /** All runs at the address of {@code run}, itself included. */
    long neighbours(int run) {
        long there = 0;
        for (int other = run % addresses; other < runs; other += addresses) {
            there |= Bits.of(other);
        }
        return there;
    }
}
