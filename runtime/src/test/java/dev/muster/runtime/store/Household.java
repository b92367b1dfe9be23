package dev.muster.runtime.store;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** An application with each kind of work that is found by its shard. The work stays pending until {@link #release}. */
final class Household {
    static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(PATIENCE);

    private final int size;
    private final Queue<String> finishedWork = new ConcurrentLinkedQueue<>();
    private volatile boolean isReleased;

    /** Creates an application that has {@code size} entities of each type. */
    Household(int size) {
        this.size = size;
    }

    Node.Builder declare(Node.Builder node) {
        return declareEntities(node)
                .entity(Nap.class, () -> new Nap(this), PATIENT)
                .consumer("letters", Mailbox.class, event -> {
                    finishedWork.add("consumed " + event.entityId());
                    return CompletableFuture.completedFuture(null);
                });
    }

    /** Declares neither the workflow nor the consumer. */
    Node.Builder declareEntities(Node.Builder node) {
        return node.entity(Alarm.class, () -> new Alarm(this), PATIENT)
                .entity(Mailbox.class, () -> new Mailbox(this), PATIENT)
                .entity(Lamp.class, () -> new Lamp(this), PATIENT.withRemember(Remember.ENTITIES));
    }

    void storeWork(Node node) {
        storeEntityWork(node);
        ids().forEach(id -> node.entity(Mailbox.class, "from-" + id).await(new Mailbox.Post("to-" + id)));
        ids().forEach(id -> node.entity(Nap.class, id).await(Nap.start(new Nap.Plan(id))));
    }

    /** Stores only reminders and remembered entities. */
    void storeEntityWork(Node node) {
        for (String id : ids()) {
            node.entity(Alarm.class, id).await(new Alarm.Arm());
            node.entity(Lamp.class, id).await(new Lamp.SwitchOn());
        }
    }

    void release() {
        isReleased = true;
    }

    List<String> finishedWork() {
        return List.copyOf(finishedWork);
    }

    /** Returns what {@link #finishedWork} contains when each of these has happened once for every id. */
    List<String> expectedWork(String... prefixes) {
        return Stream.of(prefixes)
                .flatMap(prefix -> ids().stream().map(id -> prefix + id))
                .toList();
    }

    private List<String> ids() {
        return IntStream.range(0, size).mapToObj(number -> "id-" + number).toList();
    }

    void finish(String work) {
        if (!isReleased) {
            throw new IllegalStateException("not released yet");
        }
        finishedWork.add(work);
    }

    static final class Alarm extends DurableEntity<Alarm, Integer> {
        record Arm() implements Request<Alarm, Void> {}

        record Ring() implements Request<Alarm, Void> {}

        Alarm(Household household) {
            super(0);
            on(
                    Arm.class,
                    arm -> save(0).remind("ring", Duration.ofSeconds(3), new Ring())
                            .thenDone());
            on(Ring.class, ring -> {
                household.finish("rang " + id());
                return save(1).thenDone();
            });
        }
    }

    static final class Mailbox extends EventSourcedEntity<Mailbox, Integer, Mailbox.Received> {
        record Received() {}

        record Post(String to) implements Request<Mailbox, Void> {}

        record Letter() implements Request<Mailbox, Void> {}

        Mailbox(Household household) {
            super(0);
            on(
                    Post.class,
                    post -> persist()
                            .thenSend(entity(Mailbox.class, post.to()), new Letter())
                            .thenDone());
            on(Letter.class, letter -> {
                household.finish("delivered " + id());
                return persist(new Received()).thenDone();
            });
        }

        @Override
        protected Integer apply(Integer letters, Received received) {
            return letters + 1;
        }
    }

    static final class Lamp extends Entity<Lamp> {
        record SwitchOn() implements Request<Lamp, Void> {}

        private final Household household;

        Lamp(Household household) {
            this.household = household;
            on(SwitchOn.class, switchOn -> done());
        }

        @Override
        protected void onActivate() {
            if (household.isReleased) {
                household.finish("lit " + id());
            }
        }
    }

    static final class Nap extends Workflow<Nap, Nap.Plan> {
        record Plan(String name) {}

        Nap(Household household) {
            step("sleep", plan -> pause(Duration.ofSeconds(3)));
            step(
                    "wake",
                    plan -> call(key -> {
                        household.finish("woke " + plan.name());
                        return CompletableFuture.completedFuture("awake");
                    }));
        }
    }
}
