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
    private static final long MIN_BACKOFF_MILLIS = 10;
    private static final long MAX_BACKOFF_MILLIS = 500;

    private final Map<Long, LockClaim> openClaims = new LinkedHashMap<>();
    private long version;
    private long knownToken;
    private long requestCount;
    private long backoffMillis;
    /** The request whose answer counts. */
    private @Nullable SendRequest requestInFlight;

    /** What is to be done. */
    sealed interface Output {}

    /**
     * Asks the lock after a pause, and comes back with {@link #onReply} or {@link #onRequestFailed}.
     *
     * @param isPoll whether the lock has this version already, and may keep its answer until it has a grant after {@code knownToken}
     */
    record SendRequest(
            long serial, long version, List<LockClaim> claims, boolean isPoll, long knownToken, long delayMillis)
            implements Output {}

    /** A claim has its permits. */
    record Granted(long claimNumber, long token) implements Output {}

    /** All changes up to this version are stored, and claims among them that were not granted have to wait. */
    record Confirmed(long version) implements Output {}

    /** Adds a claim. Its number is the new version, and must be higher than any that this node has used for the lock. */
    List<Output> addClaim(LockClaim claim) {
        openClaims.put(claim.number(), claim);
        return onClaimsChanged(claim.number());
    }

    /** Releases a claim, or gives up waiting. */
    List<Output> removeClaim(long claimNumber, long nextVersion) {
        openClaims.remove(claimNumber);
        return onClaimsChanged(nextVersion);
    }

    List<Output> onReply(SendRequest request, LockGrants grants) {
        if (!request.equals(requestInFlight)) {
            return List.of();
        }
        requestInFlight = null;
        backoffMillis = 0;
        List<Output> outputs = new ArrayList<>();
        for (LockClaim granted : grants.own()) {
            knownToken = Math.max(knownToken, granted.token());
            LockClaim previous = openClaims.replace(granted.number(), granted);
            if (previous != null && !previous.isGranted()) {
                outputs.add(new Granted(granted.number(), granted.token()));
            }
        }
        boolean isWaiting = openClaims.values().stream().anyMatch(claim -> !claim.isGranted());
        if (isWaiting && !grants.isSettled()) {
            outputs.add(startUpdateRequest(MIN_BACKOFF_MILLIS));
            return outputs;
        }
        outputs.add(new Confirmed(request.version()));
        if (request.version() != version) {
            outputs.add(startUpdateRequest(0));
        } else if (isWaiting) {
            requestInFlight = new SendRequest(++requestCount, version, List.of(), true, knownToken, 0);
            outputs.add(requestInFlight);
        }
        return outputs;
    }

    /** The request may or may not have been carried out. */
    List<Output> onRequestFailed(SendRequest request) {
        if (!request.equals(requestInFlight)) {
            return List.of();
        }
        backoffMillis = Math.min(MAX_BACKOFF_MILLIS, Math.max(MIN_BACKOFF_MILLIS, 2 * backoffMillis));
        return List.of(startUpdateRequest(backoffMillis));
    }

    /** The claims that hold or wait, in the order in which they were made. */
    List<LockClaim> openClaims() {
        return List.copyOf(openClaims.values());
    }

    /** Whether it has no claims, and the lock knows that. */
    boolean isIdle() {
        return openClaims.isEmpty() && requestInFlight == null;
    }

    private List<Output> onClaimsChanged(long nextVersion) {
        version = nextVersion;
        return requestInFlight == null || requestInFlight.isPoll() ? List.of(startUpdateRequest(0)) : List.of();
    }

    private SendRequest startUpdateRequest(long delayMillis) {
        requestInFlight = new SendRequest(
                ++requestCount, version, List.copyOf(openClaims.values()), false, knownToken, delayMillis);
        return requestInFlight;
    }
}
