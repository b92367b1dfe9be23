package dev.muster.faults.nftables;

import dev.muster.faults.Attachment;
import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import dev.muster.faults.link.Direction;
import dev.muster.faults.link.FaultyNetwork;
import dev.muster.faults.link.LinkState;
import dev.muster.faults.machine.JvmDeathHook;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;

/**
 * A network in which each node has its own loopback address and an nftables table injects the faults. The table matches
 * only these addresses, so other traffic on the machine is not affected. Thread safe.
 *
 * <p>The loopback interface does not segment TCP data, so a packet of up to 64 KiB is dropped, duplicated or corrupted
 * as a whole. The faults behave as follows:
 *
 * <ul>
 *   <li>In a one-way cut, TCP acknowledgments without payload still pass, except FIN and RST. They are recognized by
 *       their exact length. A connection can therefore be opened and used in the open direction, but not in the cut
 *       direction.
 *   <li>The receiving kernel discards duplicate TCP segments, so only datagrams reach the application twice.
 *   <li>Corruption flips one payload bit in packets of 98 bytes or more. Loopback does not verify checksums, so the
 *       application receives the flipped bit, even over TCP.
 *   <li>A bandwidth limit drops excess packets (policing) instead of queuing them. The allowed burst is
 *       {@code queueBytes}, but at least 66 kB and one second of traffic. A TCP stream stays below the rate because it
 *       backs off after each loss.
 *   <li>A reset closes the sockets between the two nodes. One end sees ECONNABORTED and the other ECONNRESET.
 * </ul>
 */
public final class NftablesNetwork implements FaultyNetwork {
    private static final AtomicInteger TABLE_COUNTER = new AtomicInteger();
    private static final int MAX_NODES = 254;

    private final NftClient nftClient;
    private final NftRuleBuilder rules;
    private final int port;
    private final Resources resources;
    private final Optional<String> duplicationUnsupportedReason;
    private final Map<String, NftRuleBuilder.Endpoint> endpoints = new LinkedHashMap<>();
    private final SortedMap<Direction, LinkState> states = new TreeMap<>();
    private int lastNumber;
    private boolean isClosed;

    /** The resources to release once the table is deleted. */
    private record Resources(ClaimedBlock claimedBlock, JvmDeathHook deathHook) {
        void release() {
            deathHook.close();
            claimedBlock.close();
        }
    }

    private NftablesNetwork(
            NftClient nftClient,
            NftRuleBuilder rules,
            int port,
            Resources resources,
            Optional<String> duplicationUnsupportedReason) {
        this.nftClient = nftClient;
        this.rules = rules;
        this.port = port;
        this.resources = resources;
        this.duplicationUnsupportedReason = duplicationUnsupportedReason;
    }

    /**
     * Returns the reason why this machine does not support the network, phrased to follow "because", or empty if it
     * does. Each call repeats the check, which takes a few milliseconds.
     */
    public static Optional<String> unavailable() {
        return NftClient.unavailableReason();
    }

    /**
     * Opens a network without nodes, after deleting any tables that dead processes left behind.
     *
     * @throws IOException if nftables is {@linkplain #unavailable unavailable} or the table cannot be created
     */
    public static NftablesNetwork open() throws IOException {
        Optional<String> reason = unavailable();
        if (reason.isPresent()) {
            throw new IOException("nftables cannot be used, because " + reason.get());
        }
        NftClient nftClient = NftClient.create();
        nftClient.deleteOrphanedTables();
        ClaimedBlock claimedBlock =
                ClaimedBlock.claimFirstFree(ProcessHandle.current().pid());
        try {
            return open(nftClient, claimedBlock);
        } catch (IOException | RuntimeException e) {
            claimedBlock.close();
            throw e;
        }
    }

    private static NftablesNetwork open(NftClient nftClient, ClaimedBlock claimedBlock) throws IOException {
        String table = NftClient.tableName(ProcessHandle.current().pid(), TABLE_COUNTER.incrementAndGet());
        NftRuleBuilder rules = new NftRuleBuilder(table, claimedBlock.block());
        int port = rules.block().findFreePort();
        Optional<String> duplicationUnsupportedReason = nftClient.duplicationUnsupportedReason();
        JvmDeathHook deathHook = nftClient.deleteOnJvmDeath(table);
        try {
            nftClient.apply(rules.createTableScript());
            return new NftablesNetwork(
                    nftClient, rules, port, new Resources(claimedBlock, deathHook), duplicationUnsupportedReason);
        } catch (IOException | RuntimeException e) {
            // An nft command that timed out may still have created the table. If this deletion fails too, the hook
            // stays registered and deletes it when the JVM exits.
            nftClient.delete(table);
            deathHook.close();
            throw e;
        }
    }

    String tableName() {
        return rules.table();
    }

    @Override
    public NetworkMode mode() {
        return NetworkMode.NFTABLES;
    }

    @Override
    public Optional<String> cannot(FaultKind kind) {
        return switch (kind) {
            case DELAY -> Optional.of(NftRuleBuilder.NO_DELAY);
            case REPLAY -> Optional.of(NftRuleBuilder.NO_REPLAY);
            case REORDERING -> Optional.of(NftRuleBuilder.NO_REORDERING);
            case DUPLICATION -> duplicationUnsupportedReason;
            case RESET, DEAD_CONNECTION -> ConnectionKiller.unavailableReason();
            case PROXY_RESTART -> ConnectionKiller.unavailableReason().or(nftClient::rejectionUnsupportedReason);
            default -> Optional.empty();
        };
    }

    @Override
    public synchronized Attachment attach(String name) throws IOException {
        requireOpen();
        NftRuleBuilder.Endpoint endpoint = endpoints.get(name);
        if (endpoint == null) {
            endpoint = allocateEndpoint();
            endpoints.put(name, endpoint);
        }
        return new Attachment(endpoint.address(), port, endpoint.address(), port, List.of());
    }

    private NftRuleBuilder.Endpoint allocateEndpoint() throws IOException {
        while (lastNumber < MAX_NODES) {
            lastNumber++;
            String address = rules.block().address(lastNumber);
            if (AddressBlock.canBind(address, port)) {
                return new NftRuleBuilder.Endpoint(lastNumber, address);
            }
        }
        throw new IOException("No address left in " + rules.block() + " on which port " + port + " is free");
    }

    @Override
    public synchronized void set(Direction direction, LinkState state) {
        requireOpen();
        Optional<String> reason = NftRuleBuilder.unsupportedReason(state.faults());
        if (reason.isEmpty() && state.faults().duplication() > 0) {
            reason = duplicationUnsupportedReason;
        }
        if (reason.isEmpty() && state.isRejecting()) {
            reason = nftClient.rejectionUnsupportedReason();
        }
        if (reason.isPresent()) {
            throw new UnsupportedOperationException(
                    "nftables does not support this fault on " + direction + ", because " + reason.get());
        }
        NftRuleBuilder.Endpoint from = requireEndpoint(direction.from());
        NftRuleBuilder.Endpoint to = requireEndpoint(direction.to());
        LinkState reverseState = states.getOrDefault(direction.reversed(), LinkState.CLEAR);
        try {
            nftClient.apply(rules.updateLinkScript(from, to, state, reverseState));
        } catch (IOException e) {
            throw new UncheckedIOException("Failed to apply the nftables rules for " + direction, e);
        }
        states.put(direction, state);
    }

    @Override
    public synchronized void reset(String first, String second) {
        requireOpen();
        Optional<String> reason = ConnectionKiller.unavailableReason();
        if (reason.isPresent()) {
            throw new UnsupportedOperationException("connections cannot be reset, because " + reason.get());
        }
        try {
            ConnectionKiller.killConnectionsBetween(
                    requireEndpoint(first).address(), requireEndpoint(second).address());
        } catch (IOException e) {
            throw new UncheckedIOException("Failed to reset the connections between " + first + " and " + second, e);
        }
    }

    @Override
    public synchronized int silenceConnections(Direction direction, IntPredicate sourcePorts) {
        requireOpen();
        Optional<String> reason = ConnectionKiller.unavailableReason();
        if (reason.isPresent()) {
            throw new UnsupportedOperationException("connections cannot be silenced, because " + reason.get());
        }
        NftRuleBuilder.Endpoint from = requireEndpoint(direction.from());
        NftRuleBuilder.Endpoint to = requireEndpoint(direction.to());
        try {
            List<Integer> selected =
                    ConnectionKiller.listSourcePorts(from.address(), to.address() + ":" + port).stream()
                            .filter(sourcePorts::test)
                            .toList();
            nftClient.apply(rules.silenceScript(from, selected, to, port));
            return selected.size();
        } catch (IOException e) {
            throw new UncheckedIOException("Failed to silence the connections of " + direction, e);
        }
    }

    @Override
    public synchronized String describe() {
        StringBuilder text = new StringBuilder();
        endpoints.forEach((name, endpoint) -> text.append(String.format(
                Locale.ROOT, "%s = %s, number %d in the rules%n", name, endpoint.address(), endpoint.number())));
        states.forEach((direction, state) ->
                text.append(String.format(Locale.ROOT, "%s: %s %s%n", direction, state.passage(), state.faults())));
        try {
            return isClosed ? text + "closed\n" : text + nftClient.dumpTable(rules.table());
        } catch (IOException e) {
            return text + String.valueOf(e.getMessage()) + "\n";
        }
    }

    @Override
    public synchronized void close() {
        if (isClosed) {
            return;
        }
        isClosed = true;
        try {
            nftClient.delete(rules.table());
            resources.release();
        } catch (IOException e) {
            // Keep the cleanup hook and the address claim until this JVM exits.
            throw new UncheckedIOException("Failed to delete the nftables table " + rules.table(), e);
        }
    }

    private NftRuleBuilder.Endpoint requireEndpoint(String name) {
        NftRuleBuilder.Endpoint endpoint = endpoints.get(name);
        if (endpoint == null) {
            throw new IllegalArgumentException(
                    "Node [" + name + "] is not attached; the attached nodes are " + endpoints.keySet());
        }
        return endpoint;
    }

    private void requireOpen() {
        if (isClosed) {
            throw new IllegalStateException("The network is closed");
        }
    }
}
