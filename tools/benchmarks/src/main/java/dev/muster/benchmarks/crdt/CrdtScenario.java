package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.ResultSheet;
import java.io.IOException;

/** Something that is measured of one subject at a time. */
interface CrdtScenario {
    /**
     * Measures it once, with nodes of its own.
     *
     * @throws IllegalStateException if the subject could not do it
     */
    void run(CrdtSubject subject, ResultSheet sheet) throws IOException, InterruptedException;
}
