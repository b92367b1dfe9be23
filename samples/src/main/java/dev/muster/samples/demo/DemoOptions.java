package dev.muster.samples.demo;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command line of the demo. */
@Command(
        name = "muster demo",
        customSynopsis = "[--script] [--fresh] [--network auto|nftables|proxy|none] [--store sqlite|cassandra]")
final class DemoOptions {
    /** Whether the {@link ScriptedCheck} presses the keys, and no person. */
    @Option(names = "--script")
    boolean isScript;

    /** Whether the counts of the last demo go. */
    @Option(names = "--fresh")
    boolean isFresh;

    @Option(names = "--network")
    DemoNetwork.Mode network = DemoNetwork.Mode.AUTO;

    @Option(names = "--store")
    DemoStore.Type store = DemoStore.Type.SQLITE;
}
