package dev.muster.membership.internal;

import com.typesafe.config.Config;
import org.apache.pekko.event.EventStream;

/**
 * The former class name of {@link dev.muster.membership.swim.SwimFailureDetector}. Existing configurations refer to
 * this name, and running nodes announce it. It must remain available because Pekko compares the class name of the
 * failure detector when a node joins.
 *
 * @deprecated configure {@link dev.muster.membership.swim.SwimFailureDetector} in new clusters
 */
@Deprecated
public final class SwimFailureDetector extends dev.muster.membership.swim.SwimFailureDetector {
    /** Creates the failure detector. Pekko calls this constructor by reflection. */
    public SwimFailureDetector(Config config, EventStream events) {
        super(config, events);
    }
}
