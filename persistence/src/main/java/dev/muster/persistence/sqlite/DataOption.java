package dev.muster.persistence.sqlite;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import picocli.CommandLine.Option;

/** The option by which a command finds the journal. Not thread safe. */
public final class DataOption {
    @Option(names = "--data")
    private String folder;

    /** Until it is given, the folder is that of a node in this environment. */
    public DataOption(Map<String, String> environment) {
        this.folder = environment.getOrDefault("MUSTER_DATA", "muster-data");
    }

    /** Where the journal would be. */
    public Path journal() {
        return Path.of(folder, JournalFiles.NAME);
    }

    /**
     * The same path.
     *
     * @throws IllegalArgumentException if nothing is there
     */
    public static Path existing(Path journal) {
        if (Files.notExists(journal)) {
            throw new IllegalArgumentException(
                    "there is no journal [" + journal + "]; --data FOLDER says where the nodes have theirs");
        }
        return journal;
    }
}
