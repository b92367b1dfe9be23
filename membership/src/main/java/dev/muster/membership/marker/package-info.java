/** The marker of internal packages. All others may depend on this package, so it depends on none. */
@Internal
@NullMarked
package dev.muster.membership.marker;

import org.jspecify.annotations.NullMarked;
