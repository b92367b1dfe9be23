/** Schemas of a release's messages and stored data, and the rules that decide whether another release can read them. */
@Internal
@NullMarked
package dev.muster.entityapi.schema;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
