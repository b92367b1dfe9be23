package dev.muster.faults.nftables;

import dev.muster.faults.machine.JvmDeathHook;
import dev.muster.faults.machine.LinuxCapability;
import dev.muster.faults.machine.SystemProgram;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Creates, lists and deletes Muster's nftables tables, {@code ip muster_<pid>_<n>}, by running {@code nft}. */
final class NftClient {
    /**
     * The tables use the {@code ip} family because {@code inet} does not support duplication, and only IPv4 has a range
     * of loopback addresses.
     */
    private static final Pattern TABLE_LINE = Pattern.compile("table ip (muster_([0-9]{1,18})_[0-9]+)");

    private final SystemProgram nft;

    private NftClient(SystemProgram nft) {
        this.nft = nft;
    }

    static NftClient create() {
        return new NftClient(SystemProgram.find("nft").orElseThrow());
    }

    static String tableName(long pid, int serial) {
        return "muster_" + pid + "_" + serial;
    }

    /** Returns the reason why nftables cannot be used, phrased to follow "because", or empty if it can. */
    static Optional<String> unavailableReason() {
        if (!System.getProperty("os.name", "").toLowerCase(Locale.ROOT).contains("linux")) {
            return Optional.of("nftables requires Linux, and this is " + System.getProperty("os.name"));
        }
        if (!LinuxCapability.CAP_NET_ADMIN.isEffective()) {
            return Optional.of("this process is not root (it lacks CAP_NET_ADMIN)");
        }
        Optional<SystemProgram> nft = SystemProgram.find("nft");
        if (nft.isEmpty()) {
            return Optional.of("the command nft is not installed (Debian package nftables)");
        }
        try {
            NftRuleBuilder probe = new NftRuleBuilder("muster_probe", new AddressBlock(0));
            return new NftClient(nft.get()).dryRun(probe.createTableScript() + probeRules(probe.table()));
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private static String probeRules(String table) {
        String rule = "add rule ip " + table + " input ";
        return rule + "numgen random mod 10 < 1 drop\n" + rule
                + "limit rate over 10 bytes/second burst 66000 bytes drop\n";
    }

    /** Returns the reason why the kernel cannot duplicate packets, phrased to follow "because", or empty if it can. */
    Optional<String> duplicationUnsupportedReason() throws IOException {
        return dryRunRule("output dup to 127.64.0.1 device \"lo\"");
    }

    /** Returns the reason why the kernel cannot answer packets with TCP resets, or empty if it can. */
    Optional<String> rejectionUnsupportedReason() {
        try {
            return dryRunRule("input ip protocol tcp reject with tcp reset");
        } catch (IOException e) {
            return Optional.of("nft could not be run: " + e.getMessage());
        }
    }

    private Optional<String> dryRunRule(String chainAndRule) throws IOException {
        String table = "muster_probe";
        return dryRun(new NftRuleBuilder(table, new AddressBlock(0)).createTableScript() + "add rule ip " + table + " "
                + chainAndRule + "\n");
    }

    /** Checks a script without applying it, and returns the error if it is rejected. */
    private Optional<String> dryRun(String script) throws IOException {
        SystemProgram.Result result = nft.run(script, "-c", "-f", "-");
        String firstLine = result.output().lines().findFirst().orElse("no reason given");
        return result.isSuccess()
                ? Optional.empty()
                : Optional.of("the kernel or nft rejected the rules: " + firstLine);
    }

    /** Applies a script as one atomic transaction. */
    void apply(String script) throws IOException {
        SystemProgram.Result result = nft.run(script, "-f", "-");
        if (!result.isSuccess()) {
            throw new IOException("nft rejected the rules: " + result.output().strip());
        }
    }

    /** Registers a hook that deletes the table when this JVM exits. */
    JvmDeathHook deleteOnJvmDeath(String table) throws IOException {
        return JvmDeathHook.register(
                "exec \"$1\" delete table ip \"$2\"", nft.path().toString(), table);
    }

    /** Deletes the table. Succeeds if the table no longer exists. */
    void delete(String table) throws IOException {
        SystemProgram.Result result = nft.run("", "delete", "table", "ip", table);
        if (!result.isSuccess() && listMusterTables().contains(table)) {
            throw new IOException(
                    "nft failed to delete the table: " + result.output().strip());
        }
    }

    /** Returns the rules and counters of the table. */
    String dumpTable(String table) throws IOException {
        return nft.run("", "list", "table", "ip", table).output();
    }

    /** Deletes the tables of processes that no longer exist. */
    void deleteOrphanedTables() throws IOException {
        for (String table : listMusterTables()) {
            Matcher name = TABLE_LINE.matcher("table ip " + table);
            if (name.matches()
                    && ProcessHandle.of(Long.parseLong(name.group(2))).isEmpty()) {
                delete(table);
            }
        }
    }

    private List<String> listMusterTables() throws IOException {
        SystemProgram.Result result = nft.run("", "list", "tables");
        if (!result.isSuccess()) {
            throw new IOException(
                    "nft failed to list the tables: " + result.output().strip());
        }
        List<String> tables = new ArrayList<>();
        for (String line : result.output().lines().toList()) {
            Matcher matcher = TABLE_LINE.matcher(line.strip());
            if (matcher.matches()) {
                tables.add(matcher.group(1));
            }
        }
        return tables;
    }
}
