package dev.muster.benchmarks.measure;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/**
 * What one run of a case has found, as it is kept in a file.
 *
 * @param command what was typed after {@code ./muster bench}; its first word is the case
 * @param began when, as ISO 8601 in UTC
 * @param machine on which machine and Java
 * @param notes the circumstances of the run: flags, the peer's settings, what else the machine did
 */
public record BenchRun(String command, String began, String machine, List<String> notes, List<Figure> figures) {
    private static final ObjectMapper JSON = new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT);

    /** Copies the lists. */
    public BenchRun {
        notes = List.copyOf(notes);
        figures = List.copyOf(figures);
    }

    /** The name of the case. */
    public String caseName() {
        return command.split(" ", 2)[0];
    }

    /** Reads what {@link #write} wrote. */
    public static BenchRun read(Path file) throws IOException {
        try {
            return JSON.readValue(file.toFile(), BenchRun.class);
        } catch (IOException unreadable) {
            throw new IOException(
                    "Failed to read a benchmark run from [" + file + "]: " + unreadable.getMessage(), unreadable);
        }
    }

    /** Puts this in place of what the file held; whoever reads meanwhile sees one or the other. */
    public void write(Path file) throws IOException {
        Files.createDirectories(file.toAbsolutePath().getParent());
        Path tempFile = file.resolveSibling(file.getFileName() + ".new");
        JSON.writeValue(tempFile.toFile(), this);
        Files.move(tempFile, file, StandardCopyOption.ATOMIC_MOVE);
    }
}
