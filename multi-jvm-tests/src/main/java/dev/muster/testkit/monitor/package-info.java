/** Reports the activity of entities and the exceptions of the application from each node, and checks them in the test. */
@Internal
@NullMarked
package dev.muster.testkit.monitor;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
