/**
 * The interface through which Muster reaches every store, and its in-memory implementation. It is in this
 * module because both {@code sharding} and {@code persistence} need it, and it uses no type of Pekko Persistence, on
 * which this module does not depend.
 */
@Internal
@NullMarked
package dev.muster.membership.store;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
