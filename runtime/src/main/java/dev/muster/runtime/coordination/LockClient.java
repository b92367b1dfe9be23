package dev.muster.runtime.coordination;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The client side of all locks that this node holds or waits for. It keeps one {@link NodeClaims} state machine per
 * lock, sends the requests that the state machine produces to the {@link LockEntity}, and completes the callers'
 * futures. Thread safe.
 */
final class LockClient {
    /** The maximum number of callers on one node that may hold or wait for the same lock. */
    static final int MAX_CLAIMS_PER_LOCK = 1000;

    /** The maximum number of locks that one node may hold or wait for. */
    static final int MAX_LOCKS = 100_000;

    private final CoordinationHost host;
    private final long selfUid;

    @GuardedBy("this")
    private final Map<String, LockSession> sessions = new HashMap<>();
    /** One counter for all locks, so that versions keep increasing after a session is dropped. */
    @GuardedBy("this")
    private long version;

    private volatile boolean isStopping;

    /**
     * A caller's handle to its claim.
     *
     * @param token completes with the fencing token when the claim is granted, or with 0 if the claim is withdrawn or
     *     the node stops
     * @param decided completes when {@code token} does, or earlier once it is certain that the claim has to wait
     */
    record ClaimTicket(
            String lockId, long claimNumber, CompletableFuture<Long> token, CompletableFuture<Boolean> decided) {
        void complete(long grantedToken) {
            token.complete(grantedToken);
            decided.complete(true);
        }
    }

    private static final class LockSession {
        private final EntityRef<LockEntity> entity;
        private final NodeClaims claims = new NodeClaims();
        private final Map<Long, ClaimTicket> tickets = new HashMap<>();
        /** The futures to complete when the lock entity confirms a version, by that version. */
        private final SortedMap<Long, CompletableFuture<Boolean>> confirmationWaiters = new TreeMap<>();

        private long holderUid;
        private @Nullable Throwable lastFailure;

        LockSession(EntityRef<LockEntity> entity) {
            this.entity = entity;
        }
    }

    LockClient(CoordinationHost host) {
        this.host = host;
        this.selfUid = host.selfUid();
    }

    /** Returns whether this node definitely still holds the grants that it has not released. */
    boolean areGrantsValid() {
        return !isStopping && host.mayHoldLocks();
    }

    void requireRunning() {
        if (isStopping) {
            throw new IllegalStateException("this node is stopping or has stopped");
        }
    }

    synchronized ClaimTicket submitClaim(String id, int permits, int capacity, boolean mayWait) {
        requireRunning();
        if (sessions.size() >= MAX_LOCKS && !sessions.containsKey(id)) {
            throw new Overloaded("this node already holds or waits for " + MAX_LOCKS + " locks, which is the limit");
        }
        LockSession session =
                sessions.computeIfAbsent(id, unused -> new LockSession(host.entity(LockEntity.class, id)));
        if (session.tickets.size() >= MAX_CLAIMS_PER_LOCK) {
            throw new Overloaded(MAX_CLAIMS_PER_LOCK + " callers on this node already hold or wait for [" + id
                    + "], which is the limit");
        }
        ClaimTicket ticket = new ClaimTicket(
                id, ++version, host.platform().newFuture(), host.platform().newFuture());
        session.tickets.put(ticket.claimNumber(), ticket);
        session.confirmationWaiters.put(ticket.claimNumber(), ticket.decided());
        LockClaim claim =
                new LockClaim(selfUid, ticket.claimNumber(), permits, capacity, mayWait ? 0 : LockClaim.ATTEMPT);
        applyOutputs(session, session.claims.addClaim(claim));
        return ticket;
    }

    /**
     * Releases a granted claim or withdraws a waiting one. The future completes when the lock entity has stored the
     * change. A caller that stops waiting must complete the future itself, so that it can be discarded.
     */
    private synchronized CompletableFuture<Boolean> releaseAsync(ClaimTicket ticket) {
        ticket.complete(0);
        LockSession session = sessions.get(ticket.lockId());
        if (session == null || session.tickets.remove(ticket.claimNumber()) == null) {
            return CompletableFuture.completedFuture(true);
        }
        CompletableFuture<Boolean> released = host.platform().newFuture();
        session.confirmationWaiters.values().removeIf(CompletableFuture::isDone);
        session.confirmationWaiters.put(++version, released);
        applyOutputs(session, session.claims.removeClaim(ticket.claimNumber(), version));
        return released;
    }

    /**
     * Releases a claim and blocks until that is stored. Stops waiting at the default timeout, on an interrupt, or when
     * the node's locks lapse.
     */
    void releaseAndWait(ClaimTicket ticket) {
        CompletableFuture<Boolean> released = releaseAsync(ticket);
        long deadlineNanos = host.platform().nanoTime() + Coordination.DEFAULT_TIMEOUT.toNanos();
        while (!BlockingWaits.awaitDone(released, BlockingWaits.LEASE_CHECK_INTERVAL)) {
            if (!host.mayHoldLocks()
                    || BlockingWaits.isInterrupted()
                    || host.platform().nanoTime() - deadlineNanos >= 0) {
                released.complete(false);
            }
        }
    }

    void releaseInBackground(ClaimTicket ticket) {
        releaseAsync(ticket).complete(false);
    }

    /** Returns the reason why a claim has not been granted, as a clause for an exception message. */
    synchronized String describeWhyNotGranted(ClaimTicket ticket) {
        LockSession session = sessions.get(ticket.lockId());
        if (session != null && session.lastFailure != null) {
            return "the last attempt failed: " + session.lastFailure.getMessage();
        }
        if (session == null || session.holderUid == 0) {
            return "the cluster has not replied yet";
        }
        return session.holderUid == selfUid
                ? "it is held by this node, and is not reentrant"
                : "it is held by " + describeNode(session.holderUid);
    }

    private String describeNode(long nodeUid) {
        return host.findAddress(nodeUid).orElse("a node that is not a member");
    }

    /** Returns all claims that this node holds or waits for. */
    synchronized List<OpenClaim> listOpenClaims() {
        List<OpenClaim> openClaims = new ArrayList<>();
        sessions.forEach((id, session) -> {
            int colon = id.indexOf(':');
            for (LockClaim claim : session.claims.openClaims()) {
                openClaims.add(new OpenClaim(
                        id.substring(0, colon),
                        id.substring(colon + 1),
                        claim.permits(),
                        claim.isGranted() ? claim.token() : null,
                        claim.isGranted() || session.holderUid == 0 ? null : describeNode(session.holderUid)));
            }
        });
        return openClaims;
    }

    /**
     * Cancels all waiting claims. Granted claims stay held until they are closed or this node is removed, because their
     * holders may still be working.
     */
    synchronized void stop() {
        isStopping = true;
        sessions.values().forEach(session -> session.tickets.values().forEach(ticket -> ticket.complete(0)));
    }

    @GuardedBy("this")
    private void applyOutputs(LockSession session, List<NodeClaims.Output> outputs) {
        for (NodeClaims.Output output : outputs) {
            if (output instanceof NodeClaims.SendRequest request) {
                scheduleRequest(session, request);
            } else if (output instanceof NodeClaims.Granted granted) {
                Objects.requireNonNull(session.tickets.get(granted.claimNumber()))
                        .complete(granted.token());
            } else if (output instanceof NodeClaims.Confirmed confirmed) {
                Map<Long, CompletableFuture<Boolean>> confirmedWaiters =
                        session.confirmationWaiters.headMap(confirmed.version() + 1);
                confirmedWaiters.values().forEach(waiter -> waiter.complete(true));
                confirmedWaiters.clear();
            } else {
                throw new AssertionError("unhandled " + output);
            }
        }
        if (session.claims.isIdle()) {
            sessions.remove(session.entity.id(), session);
        }
    }

    /**
     * Sends a request after its delay, on another thread, so that sharding is never called while this monitor is held.
     * No request is sent before the node is admitted, because a lock entity on a member that has not yet seen this node
     * join could mistake it for a terminated node.
     */
    private void scheduleRequest(LockSession session, NodeClaims.SendRequest request) {
        if (host.isTerminated()) {
            return;
        }
        Executor executor = host.executorAfter(Duration.ofMillis(request.delayMillis()));
        Request<LockEntity, LockGrants> message = request.isPoll()
                ? new LockEntity.Poll(selfUid, request.knownToken())
                : new LockEntity.Update(selfUid, request.version(), request.claims());
        CompletionStage<?> unused = host.whenAdmitted()
                .thenComposeAsync(up -> session.entity.ask(message, Coordination.ATTEMPT_TIMEOUT), executor)
                .whenComplete((grants, failure) -> onRequestCompleted(session, request, grants, failure));
    }

    private synchronized void onRequestCompleted(
            LockSession session,
            NodeClaims.SendRequest request,
            @Nullable LockGrants grants,
            @Nullable Throwable failure) {
        session.lastFailure = failure;
        if (grants == null) {
            applyOutputs(session, session.claims.onRequestFailed(request));
        } else {
            session.holderUid = grants.holder();
            applyOutputs(session, session.claims.onReply(request, grants));
        }
    }
}
