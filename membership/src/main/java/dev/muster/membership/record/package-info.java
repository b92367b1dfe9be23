/** Decides whether the cluster in the store's record is alive. Formation, downing and the stores share these rules. */
@NullMarked
package dev.muster.membership.record;

import org.jspecify.annotations.NullMarked;
