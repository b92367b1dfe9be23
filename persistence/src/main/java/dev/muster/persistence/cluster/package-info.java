/**
 * The {@code muster ctl cluster} command, with which an operator inspects and edits a cluster's membership record in
 * the store.
 */
@Internal
@NullMarked
package dev.muster.persistence.cluster;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
