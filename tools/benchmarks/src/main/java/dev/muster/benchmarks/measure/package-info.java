/** Code shared by all cases: command-line options, the order of subjects, and results as a table and as a JSON file. */
@NullMarked
package dev.muster.benchmarks.measure;

import org.jspecify.annotations.NullMarked;
