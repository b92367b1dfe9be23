/** Bounds on processor time and on a disk, and the sweeping of what they leave behind. */
@NullMarked
package dev.muster.testkit.limits;

import org.jspecify.annotations.NullMarked;
