package dev.muster.suites.flood;

import java.io.Serializable;
import java.util.List;

/** A running source of requests, in a node's JVM or in the test's. */
interface Traffic {
    /** Stops sending. Requests that were sent can still complete. */
    void stop();

    Outcomes outcomes();

    /**
     * What has become of the requests so far.
     *
     * @param acknowledged requests that got a reply, and tells that did not throw
     * @param refused requests that certainly had no effect
     * @param unknown requests that may or may not have had an effect
     * @param pending requests without an outcome
     * @param errors the first failures that overload does not excuse
     */
    record Outcomes(long acknowledged, long refused, long unknown, long pending, List<String> errors)
            implements Serializable {}
}
