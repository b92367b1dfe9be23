/**
 * The {@code muster ctl cluster} command, with which an operator inspects and edits a cluster's membership record in
 * the store.
 */
@NullMarked
package dev.muster.persistence.cluster;

import org.jspecify.annotations.NullMarked;
