package dev.muster.samples.demo;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command-line options of {@code ./muster demo}. */
@Command(
        name = "muster demo",
        customSynopsis =
                "[--script] [--fresh] [--network auto|nftables|proxy|none] [--store sqlite|postgresql|cassandra]")
final class DemoOptions {
    /** Whether to run the {@link ScriptedCheck} instead of reading keys. */
    @Option(names = "--script")
    boolean isScript;

    /** Whether to delete the data of earlier runs, so that the counters start at zero. */
    @Option(names = "--fresh")
    boolean isFresh;

    @Option(names = "--network")
    DemoNetwork.Mode network = DemoNetwork.Mode.AUTO;

    @Option(names = "--store")
    DemoStore.Type store = DemoStore.Type.SQLITE;
}
