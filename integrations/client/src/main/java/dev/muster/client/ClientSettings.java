package dev.muster.client;

import java.time.Duration;

/** The limits that {@link MusterClient.Builder} describes. */
record ClientSettings(
        Duration askTimeout,
        Duration onceTimeout,
        Duration attemptTimeout,
        Duration watchIdleTimeout,
        int maxResponseBytes,
        int maxPendingCalls) {
    static Duration requireTimeout(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero() || timeout.compareTo(Duration.ofHours(1)) > 0) {
            throw new IllegalArgumentException("a timeout must be positive and at most one hour, was " + timeout);
        }
        return timeout;
    }
}
