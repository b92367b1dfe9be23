/** Annotations for Muster's own code. All other packages may depend on this one, so it depends on none. */
@Internal
@NullMarked
package dev.muster.membership.marker;

import org.jspecify.annotations.NullMarked;
