package dev.muster.runtime.coordination;

import dev.muster.membership.NodeLease;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import dev.muster.sharding.Sharding;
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
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.jspecify.annotations.Nullable;

/** Drives the {@link NodeClaims} of all locks that this node holds or waits for. Thread safe. */
final class LockClient {
    /** So many calls of one node may hold one name or wait for it. */
    static final int MAX_CLAIMS_PER_LOCK = 1000;

    /** So many names may be in use on one node. */
    static final int MAX_LOCKS = 100_000;

    private final ActorSystem<?> system;
    private final Sharding sharding;
    private final LockMembership membership;
    private final NodeLease lease;
    /** Nothing is sent before: a lock could take a node that not all members know yet for one that has ended. */
    private final CompletionStage<Void> whenAdmitted;

    private final long selfUid;
    private final Map<String, LockSession> sessions = new HashMap<>();
    /** For all locks together, so that it goes on when a session is dropped. */
    private long version;

    private volatile boolean isStopping;

    /**
     * A claim as its caller sees it.
     *
     * @param token completes with the grant; with 0 if the claim is given up or the node stops
     * @param decided completes when {@code token} has, or when it is certain that the claim has to wait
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
        /** Whoever waits until a version is confirmed. */
        private final SortedMap<Long, CompletableFuture<Boolean>> confirmationWaiters = new TreeMap<>();

        private long holderUid;
        private @Nullable Throwable lastFailure;

        LockSession(EntityRef<LockEntity> entity) {
            this.entity = entity;
        }
    }

    LockClient(ActorSystem<?> system, Sharding sharding, LockMembership membership) {
        this.system = system;
        this.sharding = sharding;
        this.membership = membership;
        this.lease = NodeLease.of(system);
        this.whenAdmitted = lease.granted();
        this.selfUid = Cluster.get(system).selfUniqueAddress().longUid();
    }

    /** Whether what this node was granted and has not released is certainly still its own. */
    boolean areGrantsValid() {
        return !isStopping && lease.isValid();
    }

    void requireRunning() {
        if (isStopping) {
            throw new IllegalStateException("this node is stopping or has stopped");
        }
    }

    synchronized ClaimTicket submitClaim(String id, int permits, int capacity) {
        requireRunning();
        if (sessions.size() >= MAX_LOCKS && !sessions.containsKey(id)) {
            throw new Overloaded("this node already holds or waits for " + MAX_LOCKS + " locks, which is the limit");
        }
        LockSession session =
                sessions.computeIfAbsent(id, unused -> new LockSession(sharding.entity(LockEntity.class, id)));
        if (session.tickets.size() >= MAX_CLAIMS_PER_LOCK) {
            throw new Overloaded(MAX_CLAIMS_PER_LOCK + " callers on this node already hold or wait for [" + id
                    + "], which is the limit");
        }
        ClaimTicket ticket = new ClaimTicket(id, ++version, new CompletableFuture<>(), new CompletableFuture<>());
        session.tickets.put(ticket.claimNumber(), ticket);
        session.confirmationWaiters.put(ticket.claimNumber(), ticket.decided());
        applyOutputs(
                session, session.claims.addClaim(new LockClaim(selfUid, ticket.claimNumber(), permits, capacity, 0)));
        return ticket;
    }

    /** Gives a claim up, granted or not. The result completes when the lock has stored that; a caller who stops waiting for it completes it. */
    private synchronized CompletableFuture<Boolean> releaseAsync(ClaimTicket ticket) {
        ticket.complete(0);
        LockSession session = sessions.get(ticket.lockId());
        if (session == null || session.tickets.remove(ticket.claimNumber()) == null) {
            return CompletableFuture.completedFuture(true);
        }
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        session.confirmationWaiters.values().removeIf(CompletableFuture::isDone);
        session.confirmationWaiters.put(++version, released);
        applyOutputs(session, session.claims.removeClaim(ticket.claimNumber(), version));
        return released;
    }

    /** The same for a caller who waits while there is hope of an answer. */
    void releaseAndWait(ClaimTicket ticket) {
        CompletableFuture<Boolean> released = releaseAsync(ticket);
        long deadlineNanos = System.nanoTime() + Coordination.DEFAULT_TIMEOUT.toNanos();
        while (!BlockingWaits.awaitDone(released, BlockingWaits.LEASE_CHECK_INTERVAL)) {
            if (!lease.isValid() || BlockingWaits.isInterrupted() || System.nanoTime() - deadlineNanos >= 0) {
                released.complete(false);
            }
        }
    }

    /** The same for a caller who does not wait. */
    void releaseInBackground(ClaimTicket ticket) {
        releaseAsync(ticket).complete(false);
    }

    /** Why a claim is not granted, as a clause. */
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
                : "it is held by " + membership.describeNode(session.holderUid);
    }

    /** All that this node holds or waits for. */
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
                        claim.isGranted() || session.holderUid == 0
                                ? null
                                : membership.describeNode(session.holderUid)));
            }
        });
        return openClaims;
    }

    /** Ends all waiting. What is held stays taken until it is closed or this node is removed, as its holder may be at work. */
    synchronized void stop() {
        isStopping = true;
        sessions.values().forEach(session -> session.tickets.values().forEach(ticket -> ticket.complete(0)));
    }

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

    /** Sends on another thread, so that sharding is never called under this monitor. */
    private void scheduleRequest(LockSession session, NodeClaims.SendRequest request) {
        if (system.whenTerminated().isCompleted()) {
            return;
        }
        Executor executor = request.delayMillis() == 0
                ? system.executionContext()
                : CompletableFuture.delayedExecutor(
                        request.delayMillis(), TimeUnit.MILLISECONDS, system.executionContext());
        Request<LockEntity, LockGrants> message = request.isPoll()
                ? new LockEntity.Poll(selfUid, request.knownToken())
                : new LockEntity.Update(selfUid, request.version(), request.claims());
        CompletionStage<?> unused = whenAdmitted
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
