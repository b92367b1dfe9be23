package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.Sheet;
import java.io.IOException;

/** Something that is measured of one subject at a time. */
interface Trial {
    /**
     * Measures it once, with nodes of its own.
     *
     * @throws IllegalStateException if the subject could not do it
     */
    void run(Subject subject, Sheet sheet) throws IOException, InterruptedException;
}
