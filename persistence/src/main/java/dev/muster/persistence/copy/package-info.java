/** Copies a stopped SQLite store into PostgreSQL. */
@Internal
@NullMarked
package dev.muster.persistence.copy;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
