package dev.muster.client;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The order and the pace of the attempts of one call or watch. It tries each URL once per round, and backs off
 * exponentially between rounds. Not thread safe.
 */
final class Failover {
    static final long MIN_BACKOFF_NANOS = Duration.ofMillis(50).toNanos();
    private static final long MAX_BACKOFF_NANOS = Duration.ofSeconds(1).toNanos();
    private static final int MAX_DOUBLINGS = 10;

    private final Endpoints endpoints;
    private final Set<String> triedInRound = new HashSet<>();
    private final Set<String> notExposing = new HashSet<>();
    private int backoffCount;

    Failover(Endpoints endpoints) {
        this.endpoints = endpoints;
    }

    String nextUrl(long nowNanos) {
        String url = endpoints.choose(triedInRound, nowNanos);
        triedInRound.add(url);
        return url;
    }

    /** Records a failed attempt, and returns the delay before the next one. */
    long recordFailure(String url, Failure.Kind kind) {
        if (kind == Failure.Kind.NOT_EXPOSED) {
            notExposing.add(url);
        } else {
            notExposing.remove(url);
        }
        boolean isRoundOver = triedInRound.size() == endpoints.size();
        if (isRoundOver) {
            triedInRound.clear();
        }
        // If the entity is overloaded, another URL leads to the same queue.
        return isRoundOver || kind == Failure.Kind.OVERLOADED ? nextBackoffNanos() : 0;
    }

    long nextBackoffNanos() {
        long nanos = Math.min(MAX_BACKOFF_NANOS, MIN_BACKOFF_NANOS << backoffCount);
        backoffCount = Math.min(backoffCount + 1, MAX_DOUBLINGS);
        return (long) (nanos * ThreadLocalRandom.current().nextDouble(0.75, 1.25));
    }

    boolean isExposedNowhere() {
        return notExposing.size() == endpoints.size();
    }
}
