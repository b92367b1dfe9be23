/** The state of each link under the active faults, and the interface of the networks that apply it. */
@Internal
@NullMarked
package dev.muster.faults.link;

import dev.muster.faults.marker.Internal;
import org.jspecify.annotations.NullMarked;
