package dev.muster.faults.nftables;

import dev.muster.faults.Delay;
import dev.muster.faults.Reordering;
import dev.muster.faults.link.LinkFaults;
import dev.muster.faults.link.LinkState;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Generates the nft(8) scripts for one table.
 *
 * <pre>
 * output hook -&gt; map "leaving"  -&gt; chain leaving_1_2:  duplication
 * input hook  -&gt; map "arriving" -&gt; chain arriving_1_2: rejection, cut, or loss, bandwidth, corruption
 * </pre>
 *
 * <p>Packets are dropped in the input hook, because a drop in the output hook is reported to the sender, whose TCP then
 * does not count the packet as sent. Each direction has its own chains, which a map looks up by the pair of addresses.
 * Unrelated packets on this machine therefore cost one comparison and pass no other rule.
 *
 * @param table the name of the table
 * @param block the addresses that the table matches
 */
record NftRuleBuilder(String table, AddressBlock block) {
    private static final int PROBABILITY_SCALE = 1_000_000_000;
    /** The token bucket must hold the largest loopback packet, which could otherwise never pass. */
    private static final long MIN_BUCKET_BYTES = 66_000;

    private static final long MAX_BURST = (1L << 32) - 1;
    private static final long MAX_RATE = 10_000_000_000L;
    private static final int MIN_TCP_HEADER_WORDS = 5;
    private static final int MAX_TCP_HEADER_WORDS = 15;
    /** The payload offsets at which a byte can be corrupted. */
    private static final int[] CORRUPTION_OFFSETS = {0, 5, 17, 45};
    /** Shorter packets may not contain every offset, because the IP and TCP headers with timestamps take 52 bytes. */
    private static final int CORRUPTION_LENGTH_THRESHOLD = 52 + 45;

    /** One node: the number that identifies it in chain names, and its address. */
    record Endpoint(int number, String address) {}

    /** Returns the script that creates the table, without rules for any link. */
    String createTableScript() {
        List<String> lines = new ArrayList<>(List.of(
                "table ip " + table + " {",
                "set block { type ipv4_addr; flags interval; elements = { " + block + " }; }",
                "map leaving { type ipv4_addr . ipv4_addr : verdict; }",
                "map arriving { type ipv4_addr . ipv4_addr : verdict; }",
                "chain acknowledgement {"));
        for (int words = MIN_TCP_HEADER_WORDS; words <= MAX_TCP_HEADER_WORDS; words++) {
            // Matches ACK and SYN-ACK segments whose IP length equals that of the two headers. There is one rule per
            // header size, because nft 1.0.6 crashes when it lists a set of such pairs.
            lines.add("tcp flags & (fin | rst | ack) == ack tcp doff " + words + " ip length " + (20 + 4 * words)
                    + " accept");
        }
        lines.add("}");
        for (int offset : CORRUPTION_OFFSETS) {
            lines.add("chain corrupt_" + offset + " {");
            lines.add("ip protocol udp " + flipBitStatement(8 + offset));
            lines.add("tcp doff 5 " + flipBitStatement(20 + offset));
            lines.add("tcp doff 8 " + flipBitStatement(32 + offset));
            lines.add("}");
        }
        lines.add("chain corrupt {");
        lines.add("numgen random mod " + CORRUPTION_OFFSETS.length + " vmap { " + corruptionVerdictMap() + " }");
        lines.add("}");
        lines.add("chain output { type filter hook output priority filter; policy accept;");
        lines.add("ip daddr @block ip saddr . ip daddr vmap @leaving");
        lines.add("}");
        lines.add("chain input { type filter hook input priority filter; policy accept;");
        lines.add("ip daddr @block ip saddr . ip daddr vmap @arriving");
        lines.add("}");
        lines.add("}");
        return String.join("\n", lines) + "\n";
    }

    private static String flipBitStatement(int transportOffset) {
        String bits = "@th," + 8 * transportOffset + ",8";
        return bits + " set " + bits + " ^ 0x04";
    }

    private static String corruptionVerdictMap() {
        List<String> targets = new ArrayList<>();
        for (int index = 0; index < CORRUPTION_OFFSETS.length; index++) {
            targets.add(index + " : goto corrupt_" + CORRUPTION_OFFSETS[index]);
        }
        return String.join(", ", targets);
    }

    /**
     * Returns the script that replaces the rules between two nodes. It covers both directions, because whether
     * acknowledgments pass a cut depends on the opposite direction.
     */
    String updateLinkScript(Endpoint first, Endpoint second, LinkState forwardState, LinkState reverseState) {
        List<String> lines = new ArrayList<>();
        addDirectionRules(first, second, forwardState, reverseState.isCut(), lines);
        addDirectionRules(second, first, reverseState, forwardState.isCut(), lines);
        return String.join("\n", lines) + "\n";
    }

    /**
     * Returns the script that drops both directions of the connections from the given source ports. A SYN removes its
     * connection from the set, because the kernel may give the same port to a new connection.
     */
    String silenceScript(Endpoint from, List<Integer> sourcePorts, Endpoint to, int port) {
        String forwardKey = "ip saddr . tcp sport . ip daddr . tcp dport";
        String reverseKey = "ip daddr . tcp dport . ip saddr . tcp sport";
        String rule = "add rule ip " + table + " silencing ip daddr @block ";
        List<String> lines = new ArrayList<>(List.of(
                "add set ip " + table + " silenced { type ipv4_addr . inet_service . ipv4_addr . inet_service;"
                        + " flags dynamic; size 65535; }",
                "add chain ip " + table + " silencing { type filter hook input priority filter + 1; policy accept; }",
                "flush chain ip " + table + " silencing",
                rule + "tcp flags & (syn | ack) == syn delete @silenced { " + forwardKey + " }",
                rule + forwardKey + " @silenced counter drop",
                rule + reverseKey + " @silenced counter drop"));
        for (int sourcePort : sourcePorts) {
            lines.add("add element ip " + table + " silenced { " + from.address() + " . " + sourcePort + " . "
                    + to.address() + " . " + port + " }");
        }
        return String.join("\n", lines) + "\n";
    }

    private void addDirectionRules(
            Endpoint from, Endpoint to, LinkState state, boolean isReverseCut, List<String> lines) {
        String name = from.number() + "_" + to.number();
        for (String chainPrefix : List.of("leaving", "arriving")) {
            String chain = "chain ip " + table + " " + chainPrefix + "_" + name;
            lines.add("add " + chain);
            lines.add("flush " + chain);
            lines.add("add element ip " + table + " " + chainPrefix + " { " + from.address() + " . " + to.address()
                    + " : jump " + chainPrefix + "_" + name + " }");
        }
        LinkFaults faults = state.faults();
        if (faults.duplication() > 0) {
            String duplicateAction = "dup to " + to.address() + " device \"lo\"";
            addCountedRule(
                    "leaving_", name, probabilityMatch(faults.duplication()), "doubled_", duplicateAction, lines);
        }
        if (state.isRejecting()) {
            // The resets that the opposite direction's rule generates arrive through this chain.
            lines.add("add rule ip " + table + " arriving_" + name + " tcp flags & rst == rst accept");
            addCountedRule("arriving_", name, "ip protocol tcp", "rejected_", "reject with tcp reset", lines);
        }
        if (state.isCut()) {
            if (!isReverseCut) {
                lines.add("add rule ip " + table + " arriving_" + name + " jump acknowledgement");
            }
            addCountedRule("arriving_", name, "", "cut_", "drop", lines);
            return;
        }
        if (faults.loss() > 0) {
            addCountedRule("arriving_", name, probabilityMatch(faults.loss()), "lost_", "drop", lines);
        }
        if (faults.bandwidth().isLimited()) {
            addCountedRule("arriving_", name, rateLimitMatch(faults), "narrow_", "drop", lines);
        }
        if (faults.corruption() > 0) {
            String corruptionMatch =
                    "ip length > " + CORRUPTION_LENGTH_THRESHOLD + " " + probabilityMatch(faults.corruption());
            addCountedRule("arriving_", name, corruptionMatch, "corrupt_", "jump corrupt", lines);
        }
    }

    private void addCountedRule(
            String chainPrefix, String name, String match, String counter, String action, List<String> lines) {
        lines.add("add counter ip " + table + " " + counter + name);
        lines.add("add rule ip " + table + " " + chainPrefix + name + " " + match + " counter name " + counter + name
                + " " + action);
    }

    private static String probabilityMatch(double probability) {
        long units = Math.min(PROBABILITY_SCALE - 1, Math.max(1, Math.round(probability * PROBABILITY_SCALE)));
        return String.format(Locale.ROOT, "numgen random mod %d < %d", PROBABILITY_SCALE, units);
    }

    /** The kernel's token bucket holds one second of traffic plus the burst (nft_limit.c, nft_limit_init). */
    private static String rateLimitMatch(LinkFaults faults) {
        long rate = Math.min(MAX_RATE, faults.bandwidth().bytesPerSecond());
        long bucket = Math.max(MIN_BUCKET_BYTES, faults.bandwidth().queueBytes());
        long burst = Math.min(MAX_BURST, Math.max(1, bucket - rate));
        return String.format(Locale.ROOT, "limit rate over %d bytes/second burst %d bytes", rate, burst);
    }

    /**
     * Returns the reason why the packet filter does not support these faults, phrased to follow "because", or empty if
     * it does.
     */
    static Optional<String> unsupportedReason(LinkFaults faults) {
        if (!faults.delay().equals(Delay.NONE)) {
            return Optional.of(NO_DELAY);
        }
        if (faults.replay() > 0) {
            return Optional.of(NO_REPLAY);
        }
        return faults.reordering().equals(Reordering.NONE) ? Optional.empty() : Optional.of(NO_REORDERING);
    }

    static final String NO_DELAY =
            "the packet filter cannot delay packets; it can only drop, duplicate or corrupt them";
    static final String NO_REPLAY = "the packet filter does not store packets for replay";
    static final String NO_REORDERING = NO_DELAY;
}
