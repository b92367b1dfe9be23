package dev.muster.membership.internal;

import com.typesafe.config.Config;
import org.apache.pekko.event.EventStream;

/**
 * The name under which a Muster node configures {@link dev.muster.membership.swim.SwimFailureDetector}. Pekko compares the class name of the
 * failure detector when a node joins, so it cannot change in a running cluster.
 */
public final class SwimFailureDetector extends dev.muster.membership.swim.SwimFailureDetector {
    /** Creates the failure detector. Pekko calls this constructor by reflection. */
    public SwimFailureDetector(Config config, EventStream events) {
        super(config, events);
    }
}
