package dev.muster.runtime.generator.limits;

import dev.muster.sharding.RateLimit;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Counts calls as a service with a sliding window would. */
public final class CallWindows {
    public static final String RULE = "No period may have more calls than its limit";

    private final Map<RateLimit, List<Instant>> arrivals = new HashMap<>();

    /** Records a call whose release declares the given limit, and describes the violation if it is one too many. */
    public Optional<String> onCall(RateLimit limit, Instant now) {
        List<Instant> earlier = arrivals.computeIfAbsent(limit, any -> new ArrayList<>());
        earlier.add(now);
        int first = earlier.size() - 1 - limit.calls();
        return first >= 0 && !earlier.get(first).plus(limit.period()).isBefore(now)
                ? Optional.of(limit + " got calls at " + earlier.subList(first, earlier.size()))
                : Optional.empty();
    }
}
