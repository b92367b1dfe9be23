package dev.muster.build;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * What the tests of one class have used, as {@link CostMeter} hands it to {@link TestSummary}.
 *
 * @param cpuMillis the CPU time of the test JVM and of the processes that it started
 */
record ClassCost(long cpuMillis, int actorSystems, int childJvms) {
    /** Relative to a module. Has one file for each class, which is named after it. */
    static final String DIRECTORY = "target/test-costs";

    static ClassCost read(Path file) throws IOException {
        String[] fields = Files.readString(file).split(" ", -1);
        try {
            return new ClassCost(Long.parseLong(fields[0]), Integer.parseInt(fields[1]), Integer.parseInt(fields[2]));
        } catch (NumberFormatException | ArrayIndexOutOfBoundsException broken) {
            throw new IOException(file + " is not a valid cost report", broken);
        }
    }

    void write(Path file) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, cpuMillis + " " + actorSystems + " " + childJvms);
    }

    ClassCost minus(ClassCost earlier) {
        return new ClassCost(
                cpuMillis - earlier.cpuMillis, actorSystems - earlier.actorSystems, childJvms - earlier.childJvms);
    }
}
