/** The {@code muster ctl journal} command, which backs up, checks and rescues a SQLite journal file. */
@Internal
@NullMarked
package dev.muster.persistence.sqlite.rescue;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
