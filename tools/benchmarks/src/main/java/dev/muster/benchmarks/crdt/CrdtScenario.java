package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.ResultSheet;
import java.io.IOException;

/** A measurement of the {@code crdt} case, run for one subject at a time. */
interface CrdtScenario {
    /**
     * Starts its own nodes, measures once and adds the results to the sheet.
     *
     * @throws IllegalStateException if the subject cannot complete the scenario
     */
    void run(CrdtSubject subject, ResultSheet sheet) throws IOException, InterruptedException;
}
