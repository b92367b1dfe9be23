package dev.muster.faults.nftables;

import dev.muster.faults.Attachment;
import dev.muster.faults.Direction;
import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultyNetwork;
import dev.muster.faults.LinkState;
import dev.muster.faults.NetworkMode;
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

/**
 * Nodes at loopback addresses of their own, and a table of nftables between them. Thread safe. The table matches only
 * these addresses; nothing else on the machine is touched.
 *
 * <p>What a packet is here: the loopback interface does not split what TCP hands to it, so one of up to 64 KiB is lost,
 * doubled or changed as a whole. In detail:
 *
 * <ul>
 *   <li>Of a cut direction whose reverse is open, TCP segments without payload that acknowledge pass, by their length
 *       exactly, but for FIN and RST. So connections can be opened and used against a cut, and not along it.
 *   <li>A duplicate TCP segment is dropped by the receiving kernel: only datagrams arrive twice at the program.
 *   <li>Corruption flips one bit of the payload, of packets of 98 bytes or more. Checksums are not verified on loopback, so
 *       that the program gets the flipped bit, in a stream, too.
 *   <li>A narrow direction drops what is over the rate (policing) instead of letting it wait; {@code queueBytes}, but at
 *       least 66 kB and what flows in one second, may come at once. A stream then stays below the rate, as TCP backs off
 *       at each loss.
 *   <li>A reset closes the sockets of the connections between the two: one end sees ECONNABORTED, the other ECONNRESET.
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

    /** What is given back at the end. */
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

    /** Why this machine cannot, as a clause after "because"; empty if it can. Asked anew each time, which takes some ms. */
    public static Optional<String> unavailable() {
        return NftClient.unavailableReason();
    }

    /**
     * Opens a network without nodes. Removes the tables of processes that have died, if there are any.
     *
     * @throws IOException if the machine refuses; see {@link #unavailable}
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
            // One that was too slow may have made the table; if it cannot be deleted now, the will does it in the end.
            nftClient.delete(table);
            deathHook.close();
            throw e;
        }
    }

    /** What its table is called. */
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
            case RESET -> ConnectionKiller.unavailableReason();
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
            // Will and addresses stay, until this JVM ends.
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
