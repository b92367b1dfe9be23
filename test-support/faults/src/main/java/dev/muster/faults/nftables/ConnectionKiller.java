package dev.muster.faults.nftables;

import dev.muster.faults.machine.SystemProgram;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** Lists and closes TCP connections of other processes, using ss(8) and the kernel's SOCK_DESTROY. */
final class ConnectionKiller {
    private ConnectionKiller() {}

    /**
     * Returns the reason why connections cannot be closed, phrased to follow "because", or empty. Missing kernel
     * support is detected only by an actual attempt.
     */
    static Optional<String> unavailableReason() {
        return SystemProgram.find("ss").isPresent()
                ? Optional.empty()
                : Optional.of("the command ss is not installed (Debian package iproute2)");
    }

    /**
     * Closes all connections between the two addresses, at both ends.
     *
     * @throws UnsupportedOperationException if the kernel does not support it
     */
    static void killConnectionsBetween(String firstAddress, String secondAddress) throws IOException {
        SystemProgram ss = SystemProgram.find("ss").orElseThrow();
        SortedSet<String> connections = listEstablished(ss, firstAddress, secondAddress);
        requireSuccess(ss.run("", "-K", "-t", "-n", "-H", "src", firstAddress, "dst", secondAddress));
        requireSuccess(ss.run("", "-K", "-t", "-n", "-H", "src", secondAddress, "dst", firstAddress));
        connections.retainAll(listEstablished(ss, firstAddress, secondAddress));
        if (!connections.isEmpty()) {
            throw new UnsupportedOperationException(
                    "connections cannot be reset, because this kernel was built without INET_DIAG_DESTROY");
        }
    }

    /** Returns the source ports of the established connections from an address to {@code host:port}. */
    static List<Integer> listSourcePorts(String fromAddress, String toAddressAndPort) throws IOException {
        return listEstablished(SystemProgram.find("ss").orElseThrow(), fromAddress, toAddressAndPort).stream()
                .map(connection -> connection.substring(0, connection.indexOf(' ')))
                .map(source -> Integer.valueOf(source.substring(source.lastIndexOf(':') + 1)))
                .toList();
    }

    /**
     * Returns the local and remote address and port of each connection. A reopened connection has a new port, so it is
     * not mistaken for a surviving one.
     */
    private static SortedSet<String> listEstablished(SystemProgram ss, String firstAddress, String secondAddress)
            throws IOException {
        SystemProgram.Result result = requireSuccess(
                ss.run("", "-t", "-n", "-H", "state", "established", "src", firstAddress, "dst", secondAddress));
        return result.output()
                .lines()
                .map(line -> line.strip().split("\\s+", -1))
                .filter(columns -> columns.length >= 4)
                .map(columns -> columns[2] + " " + columns[3])
                .collect(TreeSet::new, TreeSet::add, TreeSet::addAll);
    }

    private static SystemProgram.Result requireSuccess(SystemProgram.Result result) throws IOException {
        if (!result.isSuccess()) {
            throw new IOException("ss failed: " + result.output().strip());
        }
        return result;
    }
}
