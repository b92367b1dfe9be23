/** Starts a node: checks its environment, opens its components and joins the cluster. */
@Internal
@NullMarked
package dev.muster.runtime.startup;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
