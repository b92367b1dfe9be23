/** Prevents log injection: every log message stays on one line, even if it contains text from users or other nodes. */
@NullMarked
package dev.muster.membership.log;

import org.jspecify.annotations.NullMarked;
