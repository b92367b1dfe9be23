/** Encodes the values of statically known types as CBOR and JSON. It depends on neither entities nor Pekko. */
@Internal
@NullMarked
package dev.muster.entityapi.codec;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
