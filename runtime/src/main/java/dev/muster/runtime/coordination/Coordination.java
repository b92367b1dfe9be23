package dev.muster.runtime.coordination;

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

/** The locks, leaders and cells of one node. Thread safe. */
public final class Coordination {
    /** After this time a request or its answer counts as lost. */
    static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(3);

    /** How long a call without a time of its own waits for the cluster: long enough for a node to be replaced. */
    static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    private static final int MAX_NAME_LENGTH = 200;
    private static final int MAX_LEADERSHIPS = 1000;

    private final LockClient client;
    private final Locks locks;
    private final Cells cells;
    private final Map<String, Leadership> leaderships = new HashMap<>();

    /** What there is before the node: the entity types, which it has to know when it starts. */
    public static final class Setup {
        private final LockMembership membership = new LockMembership();

        /** The entities that locks, leaders and cells are made of. */
        public List<EntityType<?>> entityTypes() {
            return List.of(
                    EntityType.of(LockEntity.class, () -> new LockEntity(membership)),
                    EntityType.of(CellEntity.class, CellEntity::new));
        }

        /** For a node with these types that has not joined yet. */
        public Coordination attach(ActorSystem<?> system, Sharding sharding) {
            membership.startTracking(system, sharding);
            Coordination attached = new Coordination(system, sharding, membership);
            CoordinatedShutdown.get(system)
                    .addTask(CoordinatedShutdown.PhaseServiceStop(), "muster-coordination", attached::stop);
            system.classicSystem().registerOnTermination((Runnable) attached::stop); // if the shutdown was given up
            return attached;
        }
    }

    private Coordination(ActorSystem<?> system, Sharding sharding, LockMembership membership) {
        this.client = new LockClient(system, sharding, membership);
        this.locks = new Locks(client);
        this.cells = new Cells(sharding, () -> system.whenTerminated().isCompleted());
    }

    /** Its locks and semaphores. */
    public Locks locks() {
        return locks;
    }

    /** Its cells. */
    public Cells cells() {
        return cells;
    }

    /** Makes the node a candidate. */
    public synchronized Leadership lead(String name, Leadership.Subject subject) {
        String id = LockKind.LEADER.toEntityId(name);
        Objects.requireNonNull(subject, "the subject must not be null");
        client.requireRunning();
        leaderships.values().removeIf(Leadership::isFinished);
        if (leaderships.containsKey(name)) {
            throw new IllegalStateException(
                    "this node is already a candidate for [" + name + "]; close its Leadership first");
        }
        if (leaderships.size() >= MAX_LEADERSHIPS) {
            throw new Overloaded(
                    "this node is already a candidate in " + MAX_LEADERSHIPS + " leader elections, which is the limit");
        }
        Leadership leadership = new Leadership(client, id, subject);
        leadership.start();
        leaderships.put(name, leadership);
        return leadership;
    }

    /** Runs while the node is still a member, so that subjects can use entities as they close. */
    private synchronized CompletionStage<Done> stop() {
        CompletableFuture<?>[] resignations =
                leaderships.values().stream().map(Leadership::resign).toArray(CompletableFuture<?>[]::new);
        client.stop();
        return CompletableFuture.allOf(resignations).thenApply(all -> Done.done());
    }

    static String requireValidName(String name) {
        if (Objects.requireNonNull(name, "a name must not be null").isEmpty() || name.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException(
                    "a name must have 1 to " + MAX_NAME_LENGTH + " characters, had " + name.length());
        }
        return Unicode.requireWellFormed("a name", name);
    }
}
