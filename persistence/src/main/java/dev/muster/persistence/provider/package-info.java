/** What a node needs to know about each kind of store in order to check it, open it and describe it. */
@Internal
@NullMarked
package dev.muster.persistence.provider;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
