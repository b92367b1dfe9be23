/**
 * The interfaces through which the API classes reach their implementation. This package depends only on the API. It is
 * not an extension point for applications.
 */
@Internal
@NullMarked
package dev.muster.entityapi.spi;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
