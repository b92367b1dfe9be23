/** What an operator sees of a node in a browser. */
@NullMarked
package dev.muster.runtime.console;

import org.jspecify.annotations.NullMarked;
