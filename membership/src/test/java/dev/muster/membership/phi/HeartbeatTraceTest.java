package dev.muster.membership.phi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.time.Duration;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.function.LongToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the failure detectors on a trace without failures, so that every suspicion is a false positive (a mistake). The
 * table covers 400,000 heartbeats (11 hours) with seed 1 and, unless noted, a window of 1,000.
 *
 * <pre>
 * level                                      1       2       4       8      10      12      16
 * mistakes/s, published                    .09     .05    .033    .022   .0125   .0036    .001
 * mistakes/s, here                         .62    .071    .030    .029    .029    .028    .025
 * median detection time, ms                114     125     139     158     166     173     185
 * mistakes/s, window of 20                1.14    .226    .043    .029    .029    .028    .027
 * mistakes/s, acceptable pause 300 ms   .00045  .00042  .00042  .00042  .00042  .00042  .00042
 * median detection time, ms                415     424     439     460     466     475     487
 * mistakes/heartbeat, bounded level      .0031   .0024 .000035 .000018 .000013 .000008 .000005
 * </pre>
 *
 * <p>As in the paper, lost packets cause the plateau that starts at level 4. Here it extends beyond 8 because the
 * delays of the synthetic trace have a lighter tail. With the acceptable pause, only loss bursts cause mistakes. The
 * bounded level is calibrated up to 4, which corresponds to two bursts of pings. Above that, the remaining mistakes
 * come from losses that outlast the retransmission timeout.
 */
@Tag("extended")
class HeartbeatTraceTest {
    private static final double[] LEVELS = {1, 2, 4, 8, 10, 12, 16};
    private static final int BEATS = 400_000;
    private static final int BEATS_BETWEEN_SILENCES = 1_000;
    private static final long RETRANSMISSION_NANOS = 350_000_000;

    @Test
    void the_synthetic_trace_has_the_packet_loss_of_the_published_trace() {
        HeartbeatTrace trace = new HeartbeatTrace(new SplittableRandom(1));
        for (int beat = 0; beat < BEATS; beat++) {
            trace.nextArrivalNanos();
        }

        assertThat(trace.lossRate()).isCloseTo(0.004, within(0.0007));
    }

    @Test
    void a_higher_threshold_gives_fewer_false_suspicions_and_later_detection() {
        Outcome outcome = follow(withoutPause(1_000));

        for (int index = 1; index < LEVELS.length; index++) {
            assertThat(outcome.mistakesPerSecond(index))
                    .as("level %s", LEVELS[index])
                    .isLessThanOrEqualTo(outcome.mistakesPerSecond(index - 1));
            assertThat(outcome.silenceMillis(index))
                    .as("level %s", LEVELS[index])
                    .isGreaterThan(outcome.silenceMillis(index - 1));
        }
        assertThat(outcome.mistakesPerSecond(0)).isGreaterThan(10 * outcome.mistakesPerSecond(2));
    }

    @Test
    void false_suspicions_at_phi_4_and_above_are_caused_by_packet_loss() {
        Outcome outcome = follow(withoutPause(1_000));

        assertThat(outcome.mistakesPerSecond(2)).isCloseTo(0.033, within(0.006));
        assertThat(outcome.mistakesPerSecond(3)).isCloseTo(0.030, within(0.004));
        assertThat(outcome.silenceMillis(3)).isCloseTo(167, within(10L));
    }

    @Test
    void a_larger_window_gives_fewer_false_suspicions() {
        assertThat(follow(withoutPause(20)).mistakesPerSecond(1))
                .isGreaterThan(2 * follow(withoutPause(1_000)).mistakesPerSecond(1));
    }

    @Test
    void with_an_acceptable_pause_of_three_heartbeats_only_loss_bursts_cause_suspicion() {
        Outcome outcome = follow(
                new AccrualSettings(1_000, Duration.ofMillis(10), Duration.ofMillis(300), Duration.ofMillis(100), 8));

        assertThat(outcome.mistakesPerSecond(3)).isLessThan(0.001);
        assertThat(outcome.silenceMillis(3)).isLessThan(500);
    }

    @Test
    @Tag("slow")
    void the_bounded_level_is_calibrated_up_to_4_unlike_the_normal_tail() {
        Outcome bounded = followWithQuestions();
        Outcome classic = follow(withoutPause(1_000));

        for (int index = 0; index <= 2; index++) {
            assertThat(bounded.mistakesPerHeartbeat(index))
                    .as("level %s", LEVELS[index])
                    .isLessThan(Math.pow(10, -LEVELS[index]));
        }
        assertThat(classic.mistakesPerHeartbeat(2)).isGreaterThan(10 * Math.pow(10, -LEVELS[2]));
        assertThat(bounded.mistakesPerHeartbeat(3)).isBetween(1e-6, 1e-4);
    }

    /**
     * Returns the paper's settings: no acceptable pause, every interval sampled, and a negligible minimum deviation.
     */
    private static AccrualSettings withoutPause(int window) {
        return new AccrualSettings(window, Duration.ofNanos(1_000), Duration.ZERO, Duration.ofMillis(100), 1e12);
    }

    private static Outcome follow(AccrualSettings settings) {
        HeartbeatTrace trace = new HeartbeatTrace(new SplittableRandom(1));
        AccrualDetector detector = new AccrualDetector(settings);
        Outcome outcome = new Outcome(trace.nextArrivalNanos());
        detector.recordHeartbeat(outcome.lastNanos);
        for (int beat = 1; beat < BEATS; beat++) {
            outcome.arrived(trace.nextArrivalNanos(), detector::phi);
            detector.recordHeartbeat(outcome.lastNanos);
            if (beat % BEATS_BETWEEN_SILENCES == 0) {
                outcome.fellSilent(detector::phi);
            }
        }
        return outcome;
    }

    /** Treats each heartbeat as the ack of a ping that was sent when the previous heartbeat arrived or was due. */
    private static Outcome followWithQuestions() {
        HeartbeatTrace trace = new HeartbeatTrace(new SplittableRandom(1));
        RoundTripEstimator roundTrips = new RoundTripEstimator();
        RoundTripPrior prior = new RoundTripPrior();
        LossRate loss = new LossRate();
        SuspicionLevel level = new SuspicionLevel();
        Outcome outcome = new Outcome(trace.nextArrivalNanos());
        for (int beat = 1; beat < BEATS; beat++) {
            long arrivalNanos = trace.nextArrivalNanos();
            long askedNanos = outcome.lastNanos;
            int missing = 0;
            level.recordPing(askedNanos, 0, RETRANSMISSION_NANOS);
            while (arrivalNanos - askedNanos > 3 * HeartbeatTrace.INTERVAL_NANOS / 2) {
                askedNanos += HeartbeatTrace.INTERVAL_NANOS;
                level.recordPing(askedNanos, 0, RETRANSMISSION_NANOS);
                missing++;
            }
            RoundTripDistribution distribution = roundTrips.distribution(prior);
            outcome.arrived(arrivalNanos, nanos -> level.level(nanos, distribution, loss.probability()));
            level.reset();
            IntStream.range(0, missing).forEach(lost -> loss.recordLoss());
            loss.recordAck();
            roundTrips.record(arrivalNanos - askedNanos);
            prior.record(arrivalNanos - askedNanos);
        }
        return outcome;
    }

    private static final class Outcome {
        private final long firstNanos;
        private final long[] mistakes = new long[LEVELS.length];
        private final long[][] silencesMillis = new long[LEVELS.length][BEATS / BEATS_BETWEEN_SILENCES];
        private int silences;
        private long lastNanos;

        Outcome(long firstNanos) {
            this.firstNanos = firstNanos;
            this.lastNanos = firstNanos;
        }

        void arrived(long nowNanos, LongToDoubleFunction suspicion) {
            double level = suspicion.applyAsDouble(nowNanos);
            for (int index = 0; index < LEVELS.length; index++) {
                mistakes[index] += level >= LEVELS[index] ? 1 : 0;
            }
            lastNanos = nowNanos;
        }

        void fellSilent(LongToDoubleFunction suspicion) {
            long millis = 0;
            for (int index = 0; index < LEVELS.length; index++) {
                while (suspicion.applyAsDouble(lastNanos + millis * 1_000_000) < LEVELS[index]) {
                    millis += 1 + millis / 200;
                }
                silencesMillis[index][silences] = millis;
            }
            silences++;
        }

        double mistakesPerSecond(int index) {
            return mistakes[index] / ((lastNanos - firstNanos) / 1e9);
        }

        double mistakesPerHeartbeat(int index) {
            return (double) mistakes[index] / BEATS;
        }

        /** Returns the median detection time. */
        long silenceMillis(int index) {
            long[] sorted = Arrays.copyOf(silencesMillis[index], silences);
            Arrays.sort(sorted);
            return sorted[silences / 2];
        }
    }
}
