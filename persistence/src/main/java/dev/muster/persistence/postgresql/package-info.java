/**
 * The PostgreSQL store. Its SQL is in the functions of the scripts in its resources, which the classes of this
 * package call through the queues of the {@code connection} package.
 */
@Internal
@NullMarked
package dev.muster.persistence.postgresql;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
