/** The {@code workflows} case, which compares Muster's workflows with those of DBOS and Temporal. */
@NullMarked
package dev.muster.benchmarks.workflows;

import org.jspecify.annotations.NullMarked;
