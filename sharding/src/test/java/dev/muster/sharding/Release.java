package dev.muster.sharding;

import dev.muster.membership.NodeLease;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.References;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.MessageLimit;
import dev.muster.sharding.codec.Rollout;
import dev.muster.sharding.delivery.AgendaActor;
import dev.muster.sharding.delivery.LedgerEntry.Incoming;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.Retention;
import dev.muster.sharding.entity.Abilities;
import dev.muster.sharding.entity.Courier;
import dev.muster.sharding.entity.Hosting;
import dev.muster.sharding.entity.LocalEntities;
import dev.muster.sharding.entity.ShardHost;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.request.SendKey;
import dev.muster.sharding.request.Verdict;
import dev.muster.sharding.storage.JournalActor;
import dev.muster.sharding.storage.Rebuilds;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.SupervisorStrategy;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** The entities of one release of an application, on a store that other releases use, too. It hosts one shard, and needs no cluster. */
final class Release<E extends Entity<E>> {
    final Rollout rollout = new Rollout();
    final Rebuilds rebuilds = new Rebuilds();

    private final EntityType<E> type;
    private final Hosting hosting;
    private final LocalEntities entities;
    private final ActorRef owner;
    private ShardHost host;

    /** Whether all members know stored messages. */
    volatile boolean includesMessages = true;

    private final Abilities abilities = new Abilities() {
        @Override
        public boolean includeAnswers() {
            return true;
        }

        @Override
        public boolean includeMessages() {
            return includesMessages;
        }
    };

    /** Whatever is sent to others is answered at once. */
    private static final Courier NOWHERE = new Courier() {
        @Override
        public boolean isHosted(String typeName) {
            return true;
        }

        @Override
        public Cbor encodeReply(Outgoing message, Object reply) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Object decodeReply(Outgoing message, Cbor reply) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletionStage<@Nullable Object> send(Outgoing message, SendKey key) {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletionStage<Boolean> isSettled(Incoming message) {
            throw new AssertionError("there are no others for " + message);
        }

        @Override
        public Object read(Outgoing message) {
            throw new AssertionError("there are no others for " + message);
        }
    };

    Release(ActorTestKit kit, EntityType<E> type) {
        this.type = type;
        References none = new References() {
            @Override
            public <T extends Entity<T>> EntityRef<T> to(Class<T> other, String id, EntityBehavior sender) {
                throw new IllegalArgumentException("there are no others");
            }

            @Override
            public Instant now() {
                return Instant.EPOCH;
            }

            @Override
            public Object worker() {
                return Thread.currentThread();
            }
        };
        this.hosting = new Hosting(
                TestProtocols.of(type),
                type::newBehavior,
                type.settings(),
                new MessageLimit(1 << 20, "of this test"),
                none,
                rollout,
                abilities,
                NOWHERE,
                Retention.DEFAULT,
                rebuilds);
        this.entities = new LocalEntities(kit.system().classicSystem(), hosting, NodeLease.of(kit.system()), "here");
        this.owner = ((ExtendedActorSystem) kit.system().classicSystem())
                .systemActorOf(Props.create(Owner.class, Owner::new), "release-" + UUID.randomUUID());
        this.host = new ShardHost(entities, 1, owner);
    }

    /** Has entities leave memory that will be idle after a while. A tick looks at what was at the one before. */
    void sweep(Duration later) {
        long nowNanos = System.nanoTime() + later.toNanos();
        entities.tick(nowNanos);
        entities.tick(nowNanos);
    }

    /** Asks an entity; fails with its sentence. */
    <R> R ask(String id, Request<E, R> request) {
        try {
            return send(id, request).get(1, TimeUnit.MINUTES);
        } catch (Exception failed) {
            throw new IllegalStateException(
                    failed.getCause() == null
                            ? failed.toString()
                            : failed.getCause().getMessage());
        }
    }

    <R> CompletableFuture<R> send(String id, Request<E, R> request) {
        CompletableFuture<R> answer = new CompletableFuture<>();
        host.deliver(new Delivery(type.name(), id, hosting.payload(request), new Asker<>(answer)));
        return answer;
    }

    /** Has the entities leave memory, so that another release may have them. */
    void leave() {
        ShardHost left = host;
        left.leave();
        Awaitility.await().until(() -> left.activations().isEmpty());
        host = new ShardHost(entities, 1, owner);
    }

    private record Asker<R>(CompletableFuture<R> answer) implements ReplyTo {
        @Override
        public long number() {
            return 1;
        }

        @Override
        public long remainingMillis() {
            return -1;
        }

        @Override
        public void isSentTo(dev.muster.membership.NodeId node) {}

        @Override
        public boolean isGivenUp() {
            return false;
        }

        @Override
        @SuppressWarnings("unchecked") // the entity answers what the request declares
        public void reply(Class<?> request, @Nullable Object value) {
            answer.complete((R) value);
        }

        @Override
        public void answer(dev.muster.sharding.request.Answer given) {
            throw new AssertionError("no request here has a key");
        }

        @Override
        public void fail(Verdict verdict, String text) {
            answer.completeExceptionally(new IllegalStateException(text));
        }

        @Override
        public void notYet(Delivery request, String text) {
            fail(Verdict.NOT_YET, text);
        }

        @Override
        public boolean isTold() {
            return false;
        }
    }

    /** Starts journal actors as the owner actor of a shard does. */
    private static final class Owner extends AbstractActor {
        @Override
        public SupervisorStrategy supervisorStrategy() {
            return SupervisorStrategy.stoppingStrategy();
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(AgendaActor.Enter.class, enter -> enter.then().accept(null))
                    .match(JournalActor.Open.class, open -> getContext().actorOf(JournalActor.props(open)))
                    .matchAny(other -> {})
                    .build();
        }
    }
}
