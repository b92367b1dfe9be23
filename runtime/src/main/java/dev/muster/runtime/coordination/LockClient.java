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
    static final int MOST_CLAIMS = 1000;

    /** So many names may be in use on one node. */
    static final int MOST_NAMES = 100_000;

    private final ActorSystem<?> system;
    private final Sharding sharding;
    private final Members members;
    private final NodeLease lease;
    /** Nothing is sent before: a lock could take a node that not all members know yet for one that has ended. */
    private final CompletionStage<Void> admitted;

    private final long self;
    private final Map<String, Session> sessions = new HashMap<>();
    /** For all locks together, so that it goes on when a session is dropped. */
    private long version;

    private volatile boolean isStopping;

    /**
     * A claim as its caller sees it.
     *
     * @param token completes with the grant; with 0 if the claim is given up or the node stops
     * @param answered completes when {@code token} has, or when it is certain that the claim has to wait
     */
    record Ticket(String id, long number, CompletableFuture<Long> token, CompletableFuture<Boolean> answered) {
        void end(long granted) {
            token.complete(granted);
            answered.complete(true);
        }
    }

    private static final class Session {
        private final EntityRef<LockEntity> entity;
        private final NodeClaims claims = new NodeClaims();
        private final Map<Long, Ticket> tickets = new HashMap<>();
        /** Whoever waits until a version is confirmed. */
        private final SortedMap<Long, CompletableFuture<Boolean>> unconfirmed = new TreeMap<>();

        private long holder;
        private @Nullable Throwable failure;

        Session(EntityRef<LockEntity> entity) {
            this.entity = entity;
        }
    }

    LockClient(ActorSystem<?> system, Sharding sharding, Members members) {
        this.system = system;
        this.sharding = sharding;
        this.members = members;
        this.lease = NodeLease.of(system);
        this.admitted = lease.granted();
        this.self = Cluster.get(system).selfUniqueAddress().longUid();
    }

    /** Whether what this node was granted and has not released is certainly still its own. */
    boolean mayAct() {
        return !isStopping && lease.isValid();
    }

    void requireRunning() {
        if (isStopping) {
            throw new IllegalStateException("this node is stopping or has stopped");
        }
    }

    synchronized Ticket claim(String id, int permits, int capacity) {
        requireRunning();
        if (sessions.size() >= MOST_NAMES && !sessions.containsKey(id)) {
            throw new Overloaded("this node holds or waits for " + MOST_NAMES + " locks already");
        }
        Session session = sessions.computeIfAbsent(id, unused -> new Session(sharding.entity(LockEntity.class, id)));
        if (session.tickets.size() >= MOST_CLAIMS) {
            throw new Overloaded(MOST_CLAIMS + " calls of this node hold or wait for [" + id + "] already");
        }
        Ticket ticket = new Ticket(id, ++version, new CompletableFuture<>(), new CompletableFuture<>());
        session.tickets.put(ticket.number(), ticket);
        session.unconfirmed.put(ticket.number(), ticket.answered());
        carryOut(session, session.claims.add(new Claim(self, ticket.number(), permits, capacity, 0)));
        return ticket;
    }

    /** Gives a claim up, granted or not. The result completes when the lock has stored that; a caller who stops waiting for it completes it. */
    private synchronized CompletableFuture<Boolean> release(Ticket ticket) {
        ticket.end(0);
        Session session = sessions.get(ticket.id());
        if (session == null || session.tickets.remove(ticket.number()) == null) {
            return CompletableFuture.completedFuture(true);
        }
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        session.unconfirmed.values().removeIf(CompletableFuture::isDone);
        session.unconfirmed.put(++version, released);
        carryOut(session, session.claims.remove(ticket.number(), version));
        return released;
    }

    /** The same for a caller who waits while there is hope of an answer. */
    void releaseAndWait(Ticket ticket) {
        CompletableFuture<Boolean> released = release(ticket);
        long deadlineNanos = System.nanoTime() + Coordination.PATIENCE.toNanos();
        while (!Waits.ends(released, Waits.LEASE_CHECK)) {
            if (!lease.isValid() || Waits.isInterrupted() || System.nanoTime() - deadlineNanos >= 0) {
                released.complete(false);
            }
        }
    }

    /** The same for a caller who does not wait. */
    void withdraw(Ticket ticket) {
        release(ticket).complete(false);
    }

    /** Why a claim is not granted, as a clause. */
    synchronized String obstacle(Ticket ticket) {
        Session session = sessions.get(ticket.id());
        if (session != null && session.failure != null) {
            return "the last attempt failed: " + session.failure.getMessage();
        }
        if (session == null || session.holder == 0) {
            return "the cluster has not answered yet";
        }
        return session.holder == self
                ? "it is held by this node, and is not reentrant"
                : "it is held by " + members.describe(session.holder);
    }

    /** All that this node holds or waits for. */
    synchronized List<OpenClaim> claims() {
        List<OpenClaim> all = new ArrayList<>();
        sessions.forEach((id, session) -> {
            int colon = id.indexOf(':');
            for (Claim claim : session.claims.open()) {
                all.add(new OpenClaim(
                        id.substring(0, colon),
                        id.substring(colon + 1),
                        claim.permits(),
                        claim.isGranted() ? claim.token() : null,
                        claim.isGranted() || session.holder == 0 ? null : members.describe(session.holder)));
            }
        });
        return all;
    }

    /** Ends all waiting. What is held stays taken until it is closed or this node is removed, as its holder may be at work. */
    synchronized void stop() {
        isStopping = true;
        sessions.values().forEach(session -> session.tickets.values().forEach(ticket -> ticket.end(0)));
    }

    private void carryOut(Session session, List<NodeClaims.Output> outputs) {
        for (NodeClaims.Output output : outputs) {
            if (output instanceof NodeClaims.Send request) {
                schedule(session, request);
            } else if (output instanceof NodeClaims.Granted granted) {
                Objects.requireNonNull(session.tickets.get(granted.number())).end(granted.token());
            } else if (output instanceof NodeClaims.Confirmed confirmed) {
                Map<Long, CompletableFuture<Boolean>> due = session.unconfirmed.headMap(confirmed.version() + 1);
                due.values().forEach(waiter -> waiter.complete(true));
                due.clear();
            } else {
                throw new AssertionError("unhandled " + output);
            }
        }
        if (session.claims.isIdle()) {
            sessions.remove(session.entity.id(), session);
        }
    }

    /** Sends on another thread, so that sharding is never called under this monitor. */
    private void schedule(Session session, NodeClaims.Send request) {
        if (system.whenTerminated().isCompleted()) {
            return;
        }
        Executor executor = request.pauseMillis() == 0
                ? system.executionContext()
                : CompletableFuture.delayedExecutor(
                        request.pauseMillis(), TimeUnit.MILLISECONDS, system.executionContext());
        Request<LockEntity, Grants> message = request.isPoll()
                ? new LockEntity.Poll(self, request.knownToken())
                : new LockEntity.Update(self, request.version(), request.claims());
        CompletionStage<?> unused = admitted.thenComposeAsync(
                        up -> session.entity.ask(message, Coordination.ATTEMPT), executor)
                .whenComplete((grants, failure) -> ended(session, request, grants, failure));
    }

    private synchronized void ended(
            Session session, NodeClaims.Send request, @Nullable Grants grants, @Nullable Throwable failure) {
        session.failure = failure;
        if (grants == null) {
            carryOut(session, session.claims.failed(request));
        } else {
            session.holder = grants.holder();
            carryOut(session, session.claims.answered(request, grants));
        }
    }
}
