/** Generates the tables and charts of the results page from saved runs. */
@NullMarked
package dev.muster.benchmarks.report;

import org.jspecify.annotations.NullMarked;
