/** How the commands that work on a store read their arguments, and how they end. */
@NullMarked
package dev.muster.persistence.command;

import org.jspecify.annotations.NullMarked;
