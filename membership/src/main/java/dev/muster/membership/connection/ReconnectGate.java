package dev.muster.membership.connection;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.apache.pekko.actor.Address;

/** Runs a {@link ReconnectBudget}, and starts its attempts outside the lock. Thread safe. */
final class ReconnectGate {
    private final ReconnectBudget<Address, Runnable> budget;
    private final LongAdder delayedAttempts = new LongAdder();

    ReconnectGate(Duration lease) {
        this.budget = new ReconnectBudget<>(lease);
    }

    void onAttempt(Address peer, Runnable attempt) {
        if (!start(it -> it.onAttempt(peer, attempt)).contains(attempt)) {
            delayedAttempts.increment();
        }
    }

    void onHeard(Address peer) {
        start(it -> it.onHeard(peer));
    }

    void tick(int peerCount) {
        start(it -> it.tick(peerCount));
    }

    void releaseAll() {
        start(ReconnectBudget::releaseAll);
    }

    long delayedAttempts() {
        return delayedAttempts.sum();
    }

    synchronized boolean isHolding(Address peer) {
        return budget.isHolding(peer);
    }

    private List<Runnable> start(Function<ReconnectBudget<Address, Runnable>, List<Runnable>> step) {
        List<Runnable> attempts;
        synchronized (this) {
            attempts = step.apply(budget);
        }
        attempts.forEach(Runnable::run);
        return attempts;
    }
}
