package dev.muster.ctl;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code keys} subcommand. */
@Command(name = "keys", description = "Prints the keys of one kind of replicated data.")
final class KeysCommand extends PagedListCommand {
    @Parameters(paramLabel = "KIND", description = "counter, bounded-counter, set, register, flag or map.")
    private String kind = "";

    @Option(names = "--prefix", paramLabel = "TEXT", description = "Prints only the keys that start with this text.")
    private @Nullable String prefix;

    @Override
    String listName() {
        return "keys";
    }

    @Override
    CtlRequest select(CtlRequest request) {
        return request.withParameter("kind", kind).withParameter("prefix", prefix);
    }
}
