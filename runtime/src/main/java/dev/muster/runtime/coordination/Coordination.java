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
    static final Duration ATTEMPT = Duration.ofSeconds(3);

    /** How long a call without a time of its own waits for the cluster: long enough for a node to be replaced. */
    static final Duration PATIENCE = Duration.ofSeconds(30);

    private static final int LONGEST_NAME = 200;
    private static final int MOST_LEADERSHIPS = 1000;

    private final LockClient client;
    private final Locks locks;
    private final Cells cells;
    private final Map<String, Leadership> leaderships = new HashMap<>();

    /** What there is before the node: the entity types, which it has to know when it starts. */
    public static final class Setup {
        private final Members members = new Members();

        /** The entities that locks, leaders and cells are made of. */
        public List<EntityType<?>> types() {
            return List.of(
                    EntityType.of(LockEntity.class, () -> new LockEntity(members)),
                    EntityType.of(CellEntity.class, CellEntity::new));
        }

        /** For a node with these types that has not joined yet. */
        public Coordination attach(ActorSystem<?> system, Sharding sharding) {
            members.follow(system, sharding);
            Coordination attached = new Coordination(system, sharding, members);
            CoordinatedShutdown.get(system)
                    .addTask(CoordinatedShutdown.PhaseServiceStop(), "muster-coordination", attached::stop);
            system.classicSystem().registerOnTermination((Runnable) attached::stop); // if the shutdown was given up
            return attached;
        }
    }

    private Coordination(ActorSystem<?> system, Sharding sharding, Members members) {
        this.client = new LockClient(system, sharding, members);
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
        String id = LockKind.LEADER.idOf(name);
        Objects.requireNonNull(subject, "the subject must not be null");
        client.requireRunning();
        leaderships.values().removeIf(Leadership::hasEnded);
        if (leaderships.containsKey(name)) {
            throw new IllegalStateException("this node is a candidate for [" + name + "] already; close that first");
        }
        if (leaderships.size() >= MOST_LEADERSHIPS) {
            throw new Overloaded("this node is a candidate for " + MOST_LEADERSHIPS + " names already");
        }
        Leadership leadership = new Leadership(client, id, subject);
        leadership.start();
        leaderships.put(name, leadership);
        return leadership;
    }

    /** Runs while the node is still a member, so that subjects can use entities as they close. */
    private synchronized CompletionStage<Done> stop() {
        CompletableFuture<?>[] ends =
                leaderships.values().stream().map(Leadership::resign).toArray(CompletableFuture<?>[]::new);
        client.stop();
        return CompletableFuture.allOf(ends).thenApply(all -> Done.done());
    }

    static String checked(String name) {
        if (Objects.requireNonNull(name, "a name must not be null").isEmpty() || name.length() > LONGEST_NAME) {
            throw new IllegalArgumentException(
                    "a name must have 1 to " + LONGEST_NAME + " characters, had " + name.length());
        }
        return Unicode.requireWellFormed("a name", name);
    }
}
