package dev.muster.faults.nftables;

import dev.muster.faults.machine.SystemProgram;
import java.io.IOException;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** Closes connections of other processes, by ss(8) and the kernel's SOCK_DESTROY. */
final class ConnectionKiller {
    private ConnectionKiller() {}

    /** Why it cannot, as a clause after "because"; empty if it can, as far as can be known before. */
    static Optional<String> unavailableReason() {
        return SystemProgram.find("ss").isPresent()
                ? Optional.empty()
                : Optional.of("the command ss is not installed (Debian package iproute2)");
    }

    /**
     * Closes what is open between two addresses, at both ends.
     *
     * @throws UnsupportedOperationException if the kernel does not do it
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

    /** The pairs of address and port; a connection that is opened anew has another port. */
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
