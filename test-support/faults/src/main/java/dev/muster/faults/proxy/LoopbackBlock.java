package dev.muster.faults.proxy;

import dev.muster.faults.machine.LoopbackClaim;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Allocates addresses from a block of 254 loopback addresses, {@code 127.A.B.1} to {@code 127.A.B.254}. No other
 * network on this machine uses the block until it is closed. Not thread safe.
 */
final class LoopbackBlock implements AutoCloseable {
    /** The block in which a user can add aliases by hand on systems that have only 127.0.0.1. */
    private static final String FALLBACK_PREFIX = "127.64.0.";

    private static final int MAX_ADDRESSES = 254;
    private static final int MIN_SECOND_OCTET = 64;
    private static final int SECOND_OCTET_COUNT = 128;

    private final String prefix;
    private final LoopbackClaim claim;
    private int used;

    private LoopbackBlock(String prefix, LoopbackClaim claim) {
        this.prefix = prefix;
        this.claim = claim;
    }

    /**
     * Claims the first free block. The search order depends on the process id, so concurrent processes rarely collide.
     */
    static LoopbackBlock claimFirstFree() throws IOException {
        for (String prefix : candidatePrefixes(ProcessHandle.current().pid())) {
            Optional<LoopbackClaim> claim = LoopbackClaim.tryAcquire(prefix + "1");
            if (claim.isPresent()) {
                return new LoopbackBlock(prefix, claim.get());
            }
        }
        throw new IOException("No block of loopback addresses is free");
    }

    private static List<String> candidatePrefixes(long pid) {
        List<String> candidates = new ArrayList<>();
        for (int i = 0; i < SECOND_OCTET_COUNT; i++) {
            candidates.add("127." + (MIN_SECOND_OCTET + (pid / 256 + i) % SECOND_OCTET_COUNT) + "." + pid % 256 + ".");
        }
        candidates.add(FALLBACK_PREFIX);
        return candidates;
    }

    /** Returns the reason why this machine has no usable block, phrased to follow "because", or empty if it has one. */
    static Optional<String> unavailableReason() {
        boolean hasFullLoopbackRange = canBind(
                "127." + MIN_SECOND_OCTET + "." + ProcessHandle.current().pid() % 256 + ".1");
        boolean hasFallbackAliases = canBind(FALLBACK_PREFIX + "1") && canBind(FALLBACK_PREFIX + "2");
        return hasFullLoopbackRange || hasFallbackAliases
                ? Optional.empty()
                : Optional.of("127.0.0.1 is the only usable loopback address; on systems with ifconfig, 'sudo "
                        + "ifconfig lo0 alias " + FALLBACK_PREFIX + "1' adds another, and each node needs its own: "
                        + FALLBACK_PREFIX + "1, " + FALLBACK_PREFIX + "2 and so on");
    }

    private static boolean canBind(String address) {
        try (ServerSocket probe = new ServerSocket()) {
            probe.bind(new InetSocketAddress(address, 0), 1);
            return true;
        } catch (IOException unavailable) {
            return false;
        }
    }

    /**
     * Returns the next unused address.
     *
     * @throws IOException if all addresses are in use
     */
    InetAddress allocateAddress() throws IOException {
        if (used == MAX_ADDRESSES) {
            throw new IOException("All " + MAX_ADDRESSES + " addresses of " + prefix + "x are in use");
        }
        used++;
        return InetAddress.getByName(prefix + used);
    }

    @Override
    public void close() {
        claim.close();
    }

    @Override
    public String toString() {
        return prefix + "x";
    }
}
