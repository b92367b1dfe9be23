/** The protocol by which nodes poll an entity for updates, and the logs from which the entity answers. */
@NullMarked
package dev.muster.sharding.foundation.watch;

import org.jspecify.annotations.NullMarked;
