/**
 * Ordered message streams between nodes, with credit-based flow control. The scheme follows HTTP/2 (RFC 9113, section
 * 5.2), except that a credit carries an absolute position instead of an increment, so a lost, duplicated or reordered
 * credit does no harm.
 */
@Internal
@NullMarked
package dev.muster.sharding.cluster.transport;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
