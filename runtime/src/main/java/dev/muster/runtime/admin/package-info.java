/** The HTTP admin API behind {@code muster ctl}, and the queries between members that supply its data. */
@NullMarked
package dev.muster.runtime.admin;

import org.jspecify.annotations.NullMarked;
