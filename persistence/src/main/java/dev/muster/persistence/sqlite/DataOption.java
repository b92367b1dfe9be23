package dev.muster.persistence.sqlite;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import picocli.CommandLine.Option;

/** The {@code --data} command-line option, which locates the journal file. Not thread safe. */
public final class DataOption {
    @Option(names = "--data")
    private String directory;

    /** Creates the option with the default directory that a node would use in this environment. */
    public DataOption(Map<String, String> environment) {
        this.directory = environment.getOrDefault("MUSTER_DATA", "muster-data");
    }

    /** Returns the path of the journal file, which may not exist. */
    public Path journalPath() {
        return Path.of(directory, JournalFiles.NAME);
    }

    /**
     * Returns {@code journal} if it exists.
     *
     * @throws IllegalArgumentException if it does not
     */
    public static Path requireExists(Path journal) {
        if (Files.notExists(journal)) {
            throw new IllegalArgumentException(
                    "there is no journal [" + journal + "]; use --data FOLDER to name the nodes' data directory");
        }
        return journal;
    }
}
