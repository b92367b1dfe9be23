/**
 * Active entities: mailboxes, activation, turns and commits, failure handling and passivation. Nothing here depends on
 * other nodes, or on a particular {@link dev.muster.entities.entity.EntityFeature}.
 *
 * <p>Passivation ages use counts as in G. Einziger, R. Friedman and B. Manes, "TinyLFU: A Highly Efficient Cache
 * Admission Policy", ACM Transactions on Storage 13(4), 2017.
 */
@Internal
@NullMarked
package dev.muster.entities.entity;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
