/**
 * Parses the data that releases up to bd94942b2 stored in disguise, because their formats had no extensions: as removed
 * reminders, inside replies, as members at {@code 0.0.0.0} and as entity ids. The package is in the lowest module so that
 * all of these forms are in one place.
 */
@Internal
@NullMarked
package dev.muster.membership.legacy;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
