/** The page of what the cases have found: tables and charts, made from the runs that were kept. */
@NullMarked
package dev.muster.benchmarks.report;

import org.jspecify.annotations.NullMarked;
