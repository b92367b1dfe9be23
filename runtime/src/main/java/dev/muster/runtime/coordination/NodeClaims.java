package dev.muster.runtime.coordination;

import dev.muster.membership.retry.Backoff;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The client-side state machine for one node's claims on one lock. It resends the full list of claims until the lock
 * entity confirms it, and then keeps one long poll open as long as any claim is waiting. Changes made while an update
 * is in flight are combined into the next update. Not thread safe; {@link LockClient} guards it.
 */
@Pure
final class NodeClaims {
    private static final Backoff BACKOFF = Backoff.between(Duration.ofMillis(10), Duration.ofMillis(500));

    private final Map<Long, LockClaim> openClaims = new LinkedHashMap<>();

    private long version;
    private long knownToken;
    private long requestCount;
    private int consecutiveFailures;
    /** The current request. Replies to any other request are ignored. */
    private @Nullable SendRequest requestInFlight;

    /** An action for {@link LockClient} to perform. */
    sealed interface Output {}

    /**
     * Sends a request to the lock entity after a delay. The result must be passed to {@link #onReply} or
     * {@link #onRequestFailed}.
     *
     * @param isPoll whether this is a long poll rather than an update. The entity then already has this version, and
     *     may hold its reply until there is a grant with a token above {@code knownToken}
     */
    record SendRequest(
            long serial, long version, List<LockClaim> claims, boolean isPoll, long knownToken, long delayMillis)
            implements Output {}

    /** Reports that a claim has been granted. */
    record Granted(long claimNumber, long token) implements Output {}

    /** Reports that all changes up to this version are stored. Claims among them that were not granted have to wait. */
    record Confirmed(long version) implements Output {}

    /**
     * Adds a claim. Its number becomes the new version, so it must be higher than any version that this node has used
     * for the lock.
     */
    List<Output> addClaim(LockClaim claim) {
        openClaims.put(claim.number(), claim);
        return onClaimsChanged(claim.number());
    }

    /** Releases a granted claim or withdraws a waiting one. */
    List<Output> removeClaim(long claimNumber, long nextVersion) {
        openClaims.remove(claimNumber);
        return onClaimsChanged(nextVersion);
    }

    List<Output> onReply(SendRequest request, LockGrants grants) {
        if (!request.equals(requestInFlight)) {
            return List.of();
        }
        requestInFlight = null;
        consecutiveFailures = 0;
        List<Output> outputs = new ArrayList<>();
        for (LockClaim granted : grants.own()) {
            knownToken = Math.max(knownToken, granted.token());
            LockClaim previous = openClaims.replace(granted.number(), granted);
            if (previous != null && !previous.isGranted()) {
                outputs.add(new Granted(granted.number(), granted.token()));
            }
        }
        if (hasWaitingClaim() && !grants.isSettled()) {
            outputs.add(startUpdateRequest(BACKOFF.delay(1).toMillis()));
            return outputs;
        }
        outputs.add(new Confirmed(request.version()));
        openClaims.values().removeIf(claim -> claim.isAttempt() && claim.number() <= request.version());
        if (request.version() != version) {
            outputs.add(startUpdateRequest(0));
        } else if (hasWaitingClaim()) {
            requestInFlight = new SendRequest(++requestCount, version, List.of(), true, knownToken, 0);
            outputs.add(requestInFlight);
        }
        return outputs;
    }

    private boolean hasWaitingClaim() {
        return openClaims.values().stream().anyMatch(claim -> !claim.isGranted());
    }

    /** Resends all claims after a backoff, because the failed request may or may not have been executed. */
    List<Output> onRequestFailed(SendRequest request) {
        if (!request.equals(requestInFlight)) {
            return List.of();
        }
        return List.of(startUpdateRequest(BACKOFF.delay(++consecutiveFailures).toMillis()));
    }

    /** Returns the granted and waiting claims, in the order in which they were added. */
    List<LockClaim> openClaims() {
        return List.copyOf(openClaims.values());
    }

    /** Returns whether there are no claims and the lock entity has confirmed that. */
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
