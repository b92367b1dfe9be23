package dev.muster.sharding.testkit.simulation;

import dev.muster.sharding.InjectedFault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * Makes the random decisions of a simulation: latencies, and where faults strike.
 *
 * <p>A fault is tied to an opportunity, such as the third write of one entity, and not to a time. Faults therefore land
 * where the application is busy, and idle time costs nothing. Each decision is a hash of the seed and the opportunity
 * instead of the next value of a generator, so leaving out one fault changes the rest of the run as little as possible.
 * That makes shrinking effective.
 *
 * <p>Each seed enables a random subset of the kinds at random rates, because a few frequent kinds reach states that an
 * even mix never does (A. Groce et al., "Swarm Testing", ISSTA 2012). Not thread safe.
 */
public final class FaultInjector {
    private static final double MIN_RATE = 0.02;
    private static final double MAX_RATE = 0.25;

    private final long seed;
    private final Predicate<Strike> isAllowed;
    private final Map<InjectedFault, Double> rates = new EnumMap<>(InjectedFault.class);
    private final Map<Decision, Integer> decisionCounts = new HashMap<>();
    private final List<Strike> strikes = new ArrayList<>();
    private boolean wasEnabled;

    /** One fault: its kind, what it hit, and which of that subject's opportunities it was. */
    public record Strike(InjectedFault kind, String subject, int opportunity) {}

    private record Decision(String purpose, String subject) {}

    /** Creates an injector that skips the faults for which {@code isAllowed} is false. */
    public FaultInjector(long seed, Predicate<Strike> isAllowed) {
        this.seed = seed;
        this.isAllowed = isAllowed;
    }

    /** Enables a subset of {@code kinds} that depends on the seed and is not empty, and disables all other kinds. */
    public void enableSomeOf(List<InjectedFault> kinds) {
        wasEnabled = true;
        rates.clear();
        int certain = (int) (draw("certain kind", "") * kinds.size());
        for (int index = 0; index < kinds.size(); index++) {
            InjectedFault kind = kinds.get(index);
            if (draw("is enabled", kind.name()) < 0.5 || index == certain) {
                double rate = logUniform(draw("rate", kind.name()), MIN_RATE, MAX_RATE);
                rates.put(kind, rate * rateFactorOf(kind));
            }
        }
    }

    /** Lowers the rate of faults that disturb many entities at once, and more so if they have many opportunities. */
    private static double rateFactorOf(InjectedFault kind) {
        return switch (kind) {
            case CRASH, HAND_OFF, FULL_RESTART, NEXT_RELEASE, PAUSE -> 0.2;
            case LOST_LEASE -> 0.05;
            default -> 1;
        };
    }

    public boolean isEnabled() {
        return !rates.isEmpty();
    }

    /** Returns whether faults have been enabled at any time. */
    public boolean wasEnabled() {
        return wasEnabled;
    }

    public void disableAll() {
        rates.clear();
    }

    /** Offers an opportunity for a fault, and returns whether the caller must inject it. */
    public boolean strikes(InjectedFault kind, String subject) {
        Double rate = rates.get(kind);
        if (rate == null) {
            return false;
        }
        Decision decision = new Decision(kind.name(), subject);
        Strike strike = new Strike(kind, subject, decisionCounts.merge(decision, 1, Integer::sum));
        if (uniform(decision, strike.opportunity()) >= rate || !isAllowed.test(strike)) {
            return false;
        }
        strikes.add(strike);
        return true;
    }

    /** Returns the faults injected so far, in order. */
    public List<Strike> injected() {
        return List.copyOf(strikes);
    }

    /** Returns a duration between the bounds, with each order of magnitude equally likely. */
    public long drawNanos(String purpose, String subject, Duration min, Duration max) {
        return (long) logUniform(draw(purpose, subject), (double) min.toNanos(), (double) max.toNanos());
    }

    /** Returns the next number from 0 to 1 in the sequence that belongs to this purpose and subject. */
    double draw(String purpose, String subject) {
        Decision decision = new Decision(purpose, subject);
        return uniform(decision, decisionCounts.merge(decision, 1, Integer::sum));
    }

    /** Returns a number from 0 to 1 that is the same for each call with these arguments. */
    double hash(String purpose, String subject) {
        return uniform(new Decision(purpose, subject), 0);
    }

    private double uniform(Decision decision, int count) {
        long mixed = mix(mix(mix(mix(seed) + decision.purpose().hashCode())
                        + decision.subject().hashCode())
                + count);
        return (double) (mixed >>> 11) / (double) (1L << 53);
    }

    private static long mix(long value) {
        return new SplittableRandom(value).nextLong();
    }

    /** Uses {@link StrictMath}, whose results are the same on every JVM. */
    private static double logUniform(double uniform, double min, double max) {
        return min * StrictMath.pow(max / min, uniform);
    }
}
