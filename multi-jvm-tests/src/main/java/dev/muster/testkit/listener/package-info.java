/** The JUnit listener that prints why a test was skipped. */
@Internal
@NullMarked
package dev.muster.testkit.listener;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
