/**
 * Discovers contact points from a fixed list, a DNS name or a file, and reconciles different spellings of the same
 * address.
 */
@Internal
@NullMarked
package dev.muster.membership.discovery;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
