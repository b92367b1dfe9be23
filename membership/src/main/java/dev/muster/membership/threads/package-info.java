/** Internal: the owner of a node's threads and timers, for all modules. */
@NullMarked
package dev.muster.membership.threads;

import org.jspecify.annotations.NullMarked;
