/** What the tests of a build took, and which of them say less than "passed". */
@NullMarked
package dev.muster.benchmarks.tests;

import org.jspecify.annotations.NullMarked;
