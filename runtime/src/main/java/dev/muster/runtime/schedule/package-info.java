/** The singletons and cron schedules that an application declares. */
@Internal
@NullMarked
package dev.muster.runtime.schedule;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
