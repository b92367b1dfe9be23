package dev.muster.build;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * What a failed test has printed, which Maven redirects to a file.
 *
 * @param ownOutput the output that the report attributes to the test, which may be empty
 * @param classOutput the file with the output of the whole class. It is missing if nothing was redirected
 */
record FailureOutput(String test, String ownOutput, Path classOutput) {
    /** Surefire appends this to the name of a class. */
    static final String FILE_SUFFIX = "-output.txt";

    private static final int MAX_LINES = 200;

    /** Prints the end of the test's own output or, if there is none, of its class's. */
    void print(PrintStream out) throws IOException {
        if (!Files.exists(classOutput)) {
            return;
        }
        String text =
                ownOutput.isBlank() ? new String(Files.readAllBytes(classOutput), StandardCharsets.UTF_8) : ownOutput;
        List<String> lines = text.lines().toList();
        int omitted = Math.max(0, lines.size() - MAX_LINES);
        out.println("The output of " + test + (omitted == 0 ? "" : ", without its first " + omitted + " lines") + ":");
        lines.stream().skip(omitted).forEach(line -> out.println("  " + line));
        out.println("All output of its class is in " + classOutput);
    }
}
