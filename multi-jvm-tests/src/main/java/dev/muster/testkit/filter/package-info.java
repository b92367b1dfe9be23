/**
 * Cuts links between nodes without privileges. Each node drops its own outbound and inbound messages using Artery's
 * test mode, the same mechanism that Pekko's multi-node tests use.
 */
@Internal
@NullMarked
package dev.muster.testkit.filter;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
