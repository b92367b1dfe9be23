package dev.muster.suites.flood;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Slows down the flooded handlers of one JVM. It is released after a flood, so that the backlog drains quickly. */
final class Brake {
    private static final Duration DELAY = Duration.ofMillis(500);

    private static volatile boolean isOn;

    private Brake() {}

    static void set(boolean on) {
        isOn = on;
    }

    static void apply() {
        if (isOn) {
            LockSupport.parkNanos(DELAY.toNanos());
        }
    }
}
