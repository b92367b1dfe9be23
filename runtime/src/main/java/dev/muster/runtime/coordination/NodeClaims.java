package dev.muster.runtime.coordination;

import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The claims of one node on one lock. It states them until the lock has confirmed them, and then keeps one poll open for as long as one of them waits.
 * Changes that come while a statement is under way travel together in the next. Not thread safe: {@link LockClient} guards it.
 */
@Pure
final class NodeClaims {
    private static final long FIRST_PAUSE_MILLIS = 10;
    private static final long LONGEST_PAUSE_MILLIS = 500;

    private final Map<Long, Claim> open = new LinkedHashMap<>();
    private long version;
    private long knownToken;
    private long requests;
    private long pauseMillis;
    /** The request whose answer counts. */
    private @Nullable Send underWay;

    /** What is to be done. */
    sealed interface Output {}

    /**
     * Asks the lock after a pause, and comes back with {@link #answered} or {@link #failed}.
     *
     * @param isPoll whether the lock has this version already, and may keep its answer until it has a grant after {@code knownToken}
     */
    record Send(long serial, long version, List<Claim> claims, boolean isPoll, long knownToken, long pauseMillis)
            implements Output {}

    /** A claim has its permits. */
    record Granted(long number, long token) implements Output {}

    /** All changes up to this version are stored, and claims among them that were not granted have to wait. */
    record Confirmed(long version) implements Output {}

    /** Adds a claim. Its number is the new version, and must be higher than any that this node has used for the lock. */
    List<Output> add(Claim claim) {
        open.put(claim.number(), claim);
        return changed(claim.number());
    }

    /** Releases a claim, or gives up waiting. */
    List<Output> remove(long number, long nextVersion) {
        open.remove(number);
        return changed(nextVersion);
    }

    List<Output> answered(Send request, Grants grants) {
        if (!request.equals(underWay)) {
            return List.of();
        }
        underWay = null;
        pauseMillis = 0;
        List<Output> outputs = new ArrayList<>();
        for (Claim granted : grants.own()) {
            knownToken = Math.max(knownToken, granted.token());
            Claim before = open.replace(granted.number(), granted);
            if (before != null && !before.isGranted()) {
                outputs.add(new Granted(granted.number(), granted.token()));
            }
        }
        boolean isWaiting = open.values().stream().anyMatch(claim -> !claim.isGranted());
        if (isWaiting && !grants.isSettled()) {
            outputs.add(statement(FIRST_PAUSE_MILLIS));
            return outputs;
        }
        outputs.add(new Confirmed(request.version()));
        if (request.version() != version) {
            outputs.add(statement(0));
        } else if (isWaiting) {
            underWay = new Send(++requests, version, List.of(), true, knownToken, 0);
            outputs.add(underWay);
        }
        return outputs;
    }

    /** The request may or may not have been carried out. */
    List<Output> failed(Send request) {
        if (!request.equals(underWay)) {
            return List.of();
        }
        pauseMillis = Math.min(LONGEST_PAUSE_MILLIS, Math.max(FIRST_PAUSE_MILLIS, 2 * pauseMillis));
        return List.of(statement(pauseMillis));
    }

    /** The claims that hold or wait, in the order in which they were made. */
    List<Claim> open() {
        return List.copyOf(open.values());
    }

    /** Whether it has no claims, and the lock knows that. */
    boolean isIdle() {
        return open.isEmpty() && underWay == null;
    }

    private List<Output> changed(long nextVersion) {
        version = nextVersion;
        return underWay == null || underWay.isPoll() ? List.of(statement(0)) : List.of();
    }

    private Send statement(long afterMillis) {
        underWay = new Send(++requests, version, List.copyOf(open.values()), false, knownToken, afterMillis);
        return underWay;
    }
}
