/** The command with which an operator asks and tells a running cluster, through the web port of any node. */
@NullMarked
package dev.muster.ctl;

import org.jspecify.annotations.NullMarked;
