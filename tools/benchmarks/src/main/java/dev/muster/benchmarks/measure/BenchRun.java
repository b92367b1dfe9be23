package dev.muster.benchmarks.measure;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/**
 * The results of one run of a case. The component names are field names in the JSON result files.
 *
 * @param command the arguments of {@code ./muster bench}; the first word is the case name
 * @param began the start time, in ISO 8601 and UTC
 * @param machine a description of the machine and the Java version
 * @param notes the conditions of the run, such as JVM flags, Pekko's settings and other load on the machine
 * @param figures the measured metrics
 */
public record BenchRun(String command, String began, String machine, List<String> notes, List<Figure> figures) {
    private static final ObjectMapper JSON = new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT);

    public BenchRun {
        notes = List.copyOf(notes);
        figures = List.copyOf(figures);
    }

    public String caseName() {
        return command.split(" ", 2)[0];
    }

    /** Reads a run from a JSON file that {@link #write} created. */
    public static BenchRun read(Path file) throws IOException {
        try {
            return JSON.readValue(file.toFile(), BenchRun.class);
        } catch (IOException unreadable) {
            throw new IOException(
                    "Failed to read a benchmark run from [" + file + "]: " + unreadable.getMessage(), unreadable);
        }
    }

    /** Writes this run as JSON, replacing the file atomically. */
    public void write(Path file) throws IOException {
        Files.createDirectories(file.toAbsolutePath().getParent());
        Path tempFile = file.resolveSibling(file.getFileName() + ".new");
        JSON.writeValue(tempFile.toFile(), this);
        Files.move(tempFile, file, StandardCopyOption.ATOMIC_MOVE);
    }
}
