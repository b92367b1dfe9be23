/** The {@code muster ctl journal} command, which backs up, checks and rescues a SQLite journal file. */
@NullMarked
package dev.muster.persistence.sqlite.rescue;

import org.jspecify.annotations.NullMarked;
