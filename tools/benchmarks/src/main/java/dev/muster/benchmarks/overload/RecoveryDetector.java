package dev.muster.benchmarks.overload;

import java.util.BitSet;
import java.util.OptionalInt;

/**
 * Finds the call from which latency is normal again. That call had a normal latency, and so had nine in ten of the
 * window of calls that it begins. A few lucky calls therefore do not end the wait, and one slow call does not extend
 * it. Calls are numbered from 0 in the order in which they were due. Thread safe.
 */
final class RecoveryDetector {
    private static final double MIN_NORMAL_SHARE = 0.9;

    private final int windowCalls;
    private final BitSet normalCalls = new BitSet();

    RecoveryDetector(int windowCalls) {
        this.windowCalls = windowCalls;
    }

    synchronized void recordNormal(int call) {
        normalCalls.set(call);
    }

    /** Returns the first call that begins a normal window, among the windows that end before {@code endCall}. */
    synchronized OptionalInt firstRecoveredCall(int endCall) {
        return normalCalls.stream()
                .takeWhile(call -> call + windowCalls <= endCall)
                .filter(call ->
                        normalCalls.get(call, call + windowCalls).cardinality() >= MIN_NORMAL_SHARE * windowCalls)
                .findFirst();
    }
}
