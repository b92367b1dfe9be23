package dev.muster.client;

import dev.muster.membership.retry.Backoff;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The order and the pace of the attempts of one call or watch. It tries each URL once per round, and backs off
 * exponentially between rounds. Not thread safe.
 */
final class Failover {
    static final Backoff BACKOFF = Backoff.between(Duration.ofMillis(50), Duration.ofSeconds(1));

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
        // If the entity is overloaded or stopping, another URL leads to the same queue.
        return isRoundOver || kind == Failure.Kind.OVERLOADED || kind == Failure.Kind.PARKED ? nextBackoffNanos() : 0;
    }

    long nextBackoffNanos() {
        return BACKOFF.jitteredNanos(++backoffCount, ThreadLocalRandom.current().nextDouble());
    }

    boolean isExposedNowhere() {
        return notExposing.size() == endpoints.size();
    }
}
