package dev.muster.faults.link;

import dev.muster.faults.Attachment;
import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import java.io.IOException;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * A network between processes on this machine into whose links faults can be injected. Implementations are thread safe.
 *
 * <p>The network leaves nothing on the machine after {@link #close}. If the JVM that opened it dies, it is cleaned up
 * within 10 seconds.
 */
public interface FaultyNetwork extends AutoCloseable {
    /** Returns the mechanism that this network uses to inject faults. */
    NetworkMode mode();

    /**
     * Returns the reason why this network does not support the kind of fault, phrased to follow "because". Returns
     * empty if the kind is supported or is not a link fault.
     */
    Optional<String> cannot(FaultKind kind);

    /**
     * Adds a node to the network and returns its addresses. Repeated calls with the same name return the same
     * addresses.
     *
     * @throws IOException if the operating system cannot provide the addresses
     */
    Attachment attach(String name) throws IOException;

    /**
     * Replaces the state of one direction. The new state is in effect when this method returns.
     *
     * @throws IllegalArgumentException if one of the nodes is not attached
     * @throws UnsupportedOperationException if the state contains an unsupported fault; see {@link #cannot}
     */
    void set(Direction direction, LinkState state);

    /**
     * Resets all TCP connections between the two nodes, whichever opened them. Both ends see the reset.
     *
     * @throws IllegalArgumentException if one of the nodes is not attached
     * @throws UnsupportedOperationException if resets are unsupported; see {@link #cannot}
     */
    void reset(String first, String second);

    /**
     * Makes established TCP connections deliver nothing more in either direction, not even a close or a reset from one
     * of their ends. New connections are not affected. By default, this is unsupported.
     *
     * @param direction leads from the node that opened the connections to the node that accepted them at its port
     * @param sourcePorts selects the connections by their port at the node that opened them
     * @return the number of connections that were selected
     * @throws IllegalArgumentException if one of the nodes is not attached
     * @throws UnsupportedOperationException if dead connections are unsupported; see {@link #cannot}
     */
    default int silenceConnections(Direction direction, IntPredicate sourcePorts) {
        throw new UnsupportedOperationException("mode " + mode() + " cannot silence a connection, because "
                + cannot(FaultKind.DEAD_CONNECTION).orElse("it does not track connections"));
    }

    /** Returns a human-readable report of the current rules and their counters. */
    String describe();

    /** Removes the network and releases its addresses and other resources. */
    @Override
    void close();
}
