/** Checks the manual against the code: its examples run, its reference tables are complete, and its links resolve. */
@NullMarked
package dev.muster.docs;

import org.jspecify.annotations.NullMarked;
