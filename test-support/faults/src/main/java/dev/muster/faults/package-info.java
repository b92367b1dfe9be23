/**
 * Describes node and network faults as values. A {@link dev.muster.faults.FaultPlan} can be parsed, printed, generated
 * from a seed and shrunk, and a {@link dev.muster.faults.FaultyNetwork} applies link faults to real processes.
 */
@NullMarked
package dev.muster.faults;

import org.jspecify.annotations.NullMarked;
