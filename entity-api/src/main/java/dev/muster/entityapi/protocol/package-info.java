/**
 * The protocols of entity types: which requests, replies, events and states each has, in which versions, and what of
 * them other releases can read.
 */
@Internal
@NullMarked
package dev.muster.entityapi.protocol;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
