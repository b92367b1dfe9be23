package dev.muster.runtime.coordination;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Sharding;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The entry point to the locks, leader elections and cells of one node. It also ends them when the node shuts down.
 * Thread safe.
 */
public final class Coordination {
    /** After this time, a request or its reply is considered lost and the request is retried. */
    static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(3);

    /** The timeout of calls that take no timeout argument. It is long enough to cover a failover. */
    static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    private static final int MAX_NAME_LENGTH = 200;
    private static final int MAX_LEADERSHIPS = 1000;

    private final CoordinationHost host;
    private final LockClient client;
    private final Locks locks;
    private final Cells cells;

    @GuardedBy("this")
    private final Map<String, Leadership> leaderships = new HashMap<>();

    @GuardedBy("this")
    private boolean hasResigned;

    /**
     * The part of coordination that exists before the node starts, because the node needs the entity types at startup.
     */
    public static final class Setup {
        private final LockMembership membership = new LockMembership();

        /** Returns the internal entity types that implement locks, leader elections and cells. */
        public List<EntityType<?>> entityTypes() {
            return List.of(
                    EntityType.of(LockEntity.class, () -> new LockEntity(membership)),
                    EntityType.of(CellEntity.class, CellEntity::new));
        }

        /**
         * Creates the coordination service for a node that hosts these entity types and has not joined the cluster yet.
         */
        public Coordination attach(ActorSystem<?> system, Sharding sharding) {
            Coordination attached = attach(new ClusterCoordinationHost(system, sharding, membership));
            CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
            shutdown.addTask(CoordinatedShutdown.PhaseServiceStop(), "muster-leaderships", attached::resign);
            // Entities can use locks until the last one has passivated.
            shutdown.addTask(CoordinatedShutdown.PhaseClusterLeave(), "muster-locks", () -> {
                attached.stop();
                return CompletableFuture.completedFuture(Done.done());
            });
            // Covers a coordinated shutdown that was aborted.
            system.classicSystem().registerOnTermination((Runnable) attached::stop);
            return attached;
        }

        Coordination attach(CoordinationHost host) {
            membership.attach(host);
            return new Coordination(host);
        }

        LockMembership membership() {
            return membership;
        }
    }

    private Coordination(CoordinationHost host) {
        this.host = host;
        this.client = new LockClient(host);
        this.locks = new Locks(client);
        this.cells = new Cells(host);
    }

    public Locks locks() {
        return locks;
    }

    public Cells cells() {
        return cells;
    }

    /** Makes this node a candidate in the leader election with the given name. */
    public synchronized Leadership lead(String name, Leadership.Subject subject) {
        String id = LockKind.LEADER.toEntityId(name);
        Objects.requireNonNull(subject, "the subject must not be null");
        if (hasResigned) {
            throw new IllegalStateException("this node is stopping or has stopped");
        }
        leaderships.values().removeIf(Leadership::isFinished);
        if (leaderships.containsKey(name)) {
            throw new IllegalStateException(
                    "this node is already a candidate for [" + name + "]; close its Leadership first");
        }
        if (leaderships.size() >= MAX_LEADERSHIPS) {
            throw new Overloaded(
                    "this node is already a candidate in " + MAX_LEADERSHIPS + " leader elections, which is the limit");
        }
        Leadership leadership = new Leadership(host, client, id, subject);
        leadership.start();
        leaderships.put(name, leadership);
        return leadership;
    }

    /** Resigns from all elections. This runs while the node is still a member, so that a leader's work can use entities while it closes. */
    private synchronized CompletionStage<Done> resign() {
        hasResigned = true;
        CompletableFuture<?>[] resignations =
                leaderships.values().stream().map(Leadership::resign).toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(resignations).thenApply(all -> Done.done());
    }

    private void stop() {
        CompletionStage<?> unused = resign();
        client.stop();
    }

    static String requireValidName(String name) {
        if (Objects.requireNonNull(name, "a name must not be null").isEmpty() || name.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException(
                    "a name must have 1 to " + MAX_NAME_LENGTH + " characters, had " + name.length());
        }
        return Unicode.requireWellFormed("a name", name);
    }
}
