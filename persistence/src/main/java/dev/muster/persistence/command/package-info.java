/** Argument parsing and exit codes for the commands that work directly on a store. */
@NullMarked
package dev.muster.persistence.command;

import org.jspecify.annotations.NullMarked;
