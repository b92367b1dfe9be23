/**
 * The lowest layer: serialization, requests in flight, threads, observation and subscriptions. It depends neither
 * on how entities run nor on workflows.
 */
@Internal
@NullMarked
package dev.muster.entities.foundation;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
