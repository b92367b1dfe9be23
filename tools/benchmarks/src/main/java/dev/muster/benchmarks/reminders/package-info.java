/** The {@code reminders} case: the cost of setting, keeping, recovering and firing many reminders. */
@NullMarked
package dev.muster.benchmarks.reminders;

import org.jspecify.annotations.NullMarked;
