/**
 * Describes node and network faults as values. A {@link dev.muster.faults.FaultPlan} can be parsed, printed and
 * generated from a seed.
 */
@NullMarked
package dev.muster.faults;

import org.jspecify.annotations.NullMarked;
