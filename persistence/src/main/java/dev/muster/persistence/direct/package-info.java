/** Access to a store's journals without Pekko's plugin actors. */
@NullMarked
package dev.muster.persistence.direct;

import org.jspecify.annotations.NullMarked;
