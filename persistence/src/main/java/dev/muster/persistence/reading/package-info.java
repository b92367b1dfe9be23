/**
 * Read-only access to the stored data of entities, for operators. It does not acquire fences, so active entities are
 * not disturbed.
 */
@Internal
@NullMarked
package dev.muster.persistence.reading;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
