/** The HTTP admin API behind {@code muster ctl}, and the queries between members that supply its data. */
@Internal
@NullMarked
package dev.muster.runtime.admin;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
