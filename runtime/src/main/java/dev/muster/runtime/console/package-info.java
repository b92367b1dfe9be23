/** The read-only web console, which shows a node's view of the cluster in a browser. */
@NullMarked
package dev.muster.runtime.console;

import org.jspecify.annotations.NullMarked;
