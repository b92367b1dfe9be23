package dev.muster.harness;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;

/** Reads the end of a log file, for use in failure messages. */
public final class LogTail {
    private LogTail() {}

    /**
     * Returns the last lines, joined by newlines. If the file cannot be read, the result contains the error instead.
     */
    public static String readLastLines(Path logFile, int maxLines) {
        ArrayDeque<String> tail = new ArrayDeque<>();
        try (BufferedReader reader =
                new BufferedReader(new InputStreamReader(Files.newInputStream(logFile), StandardCharsets.UTF_8))) {
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                tail.add(line);
                if (tail.size() > maxLines) {
                    tail.remove();
                }
            }
        } catch (IOException failure) {
            tail.add("(cannot read " + logFile + ": " + failure + ")");
        }
        return String.join("\n", tail);
    }
}
