/**
 * What faults need of the machine they run on: its programs, what this process may do to it, addresses nobody else uses, and
 * that nothing stays when the JVM dies; also the command line of programs that bring faults about. Tests need none of it.
 */
@NullMarked
package dev.muster.faults.machine;

import org.jspecify.annotations.NullMarked;
