package dev.muster.persistence.sqlite;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import picocli.CommandLine.Option;

/** The option by which a command finds the journal. Not thread safe. */
public final class DataOption {
    @Option(names = "--data")
    private String directory;

    /** Until it is given, the folder is that of a node in this environment. */
    public DataOption(Map<String, String> environment) {
        this.directory = environment.getOrDefault("MUSTER_DATA", "muster-data");
    }

    /** Where the journal would be. */
    public Path journalPath() {
        return Path.of(directory, JournalFiles.NAME);
    }

    /**
     * The same path.
     *
     * @throws IllegalArgumentException if nothing is there
     */
    public static Path requireExists(Path journal) {
        if (Files.notExists(journal)) {
            throw new IllegalArgumentException(
                    "there is no journal [" + journal + "]; use --data FOLDER to name the nodes' data directory");
        }
        return journal;
    }
}
