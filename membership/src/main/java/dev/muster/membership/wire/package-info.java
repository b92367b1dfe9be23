/**
 * Versioned binary frames with bounded sizes, and their transport over Artery's control stream. Every module that
 * communicates with other nodes uses this package.
 */
@Internal
@NullMarked
package dev.muster.membership.wire;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
