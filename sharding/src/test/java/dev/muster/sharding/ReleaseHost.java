package dev.muster.sharding;

import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.EntityEnvironment;
import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.ReplyRetention;
import dev.muster.entities.delivery.WakeupScheduleActor;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.entity.LocalEntities;
import dev.muster.entities.entity.OutboxSender;
import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.threads.EntityThreads;
import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.entities.shard.ShardHost;
import dev.muster.entities.storage.RebuildLimiter;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.protocol.MessageLimit;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.membership.NodeLease;
import dev.muster.sharding.bridge.EntityTypeAccess;
import dev.muster.workflows.runner.StuckWorkflows;
import dev.muster.workflows.runner.UndoneWorkflows;
import dev.muster.workflows.runner.WorkflowEnvironment;
import java.time.Instant;
import java.util.Set;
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

/**
 * Hosts the entities of one application release on a store that it shares with other releases. It has a single shard
 * and needs no cluster.
 */
final class ReleaseHost<E extends Entity<E>> {
    final RolloutGuard rollout = new RolloutGuard();
    final RebuildLimiter rebuildLimiter = new RebuildLimiter();

    private final EntityType<E> type;
    private final EntityTypeContext typeContext;
    private final LocalEntities entities;
    private final ActorRef owner;
    private ShardHost host;

    /** Acknowledges every outbox message immediately without delivering it. */
    private static final OutboxSender NOWHERE = new OutboxSender() {
        @Override
        public boolean isHosted(String typeName) {
            return true;
        }

        @Override
        public Cbor encodeReply(OutgoingMessage message, Object reply) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Object decodeReply(OutgoingMessage message, Cbor reply) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletionStage<@Nullable Object> send(OutgoingMessage message, OutboxMessageKey key) {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletionStage<Boolean> queryIsSettled(HandledMessage message) {
            throw new AssertionError("there are no others for " + message);
        }

        @Override
        public Object decodeMessage(OutgoingMessage message) {
            throw new AssertionError("there are no others for " + message);
        }
    };

    ReleaseHost(ActorTestKit kit, EntityType<E> type) {
        this.type = type;
        EntityEnvironment none = new WorkflowEnvironment() {
            @Override
            public StuckWorkflows stuckWorkflows() {
                return new StuckWorkflows();
            }

            @Override
            public UndoneWorkflows undoneWorkflows() {
                return new UndoneWorkflows();
            }

            @Override
            public <T extends Entity<T>> EntityRef<T> entityRef(Class<T> other, String id, EntityBehavior sender) {
                throw new IllegalArgumentException("there are no others");
            }

            @Override
            public Instant now() {
                return Instant.EPOCH;
            }

            @Override
            public Object currentThread() {
                return Thread.currentThread();
            }
        };
        this.typeContext = new EntityTypeContext(
                TestProtocols.of(type),
                () -> EntityTypeAccess.newBehavior(type),
                type.settings(),
                new MessageLimit(1 << 20, "of this test"),
                none,
                rollout,
                NOWHERE,
                ReplyRetention.DEFAULT,
                rebuildLimiter);
        this.entities = new LocalEntities(
                kit.system().classicSystem(),
                typeContext,
                EntityThreads.of(kit.system()),
                MemoryBudget.of(kit.system()),
                null,
                NodeLease.of(kit.system())::isValid,
                "here",
                Set.of());
        this.owner = ((ExtendedActorSystem) kit.system().classicSystem())
                .systemActorOf(Props.create(Owner.class, Owner::new), "release-" + UUID.randomUUID());
        this.host = new ShardHost(entities, HandOffDeadlines.DEFAULT, 1, owner);
    }

    ShardHost shardHost() {
        return host;
    }

    /**
     * Asks an entity and waits for the reply. A failure is rethrown as an {@code IllegalStateException} with the same
     * message.
     */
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
        host.deliver(new RequestDelivery(type.name(), id, typeContext.toLocalPayload(request), new Asker<>(answer)));
        return answer;
    }

    /** Passivates all entities, so that another release can host them. */
    void leave() {
        ShardHost left = host;
        left.passivateAll(() -> {});
        left.handBackQueues(request -> false);
        Awaitility.await().until(() -> left.activations().isEmpty());
        host = new ShardHost(entities, HandOffDeadlines.DEFAULT, 1, owner);
    }

    private record Asker<R>(CompletableFuture<R> answer) implements ReplyTo {
        @Override
        public long correlationId() {
            return 1;
        }

        @Override
        public long remainingMillis() {
            return -1;
        }

        @Override
        public void markSentTo(dev.muster.membership.NodeId node) {}

        @Override
        public boolean isFinished() {
            return false;
        }

        @Override
        @SuppressWarnings("unchecked") // The entity replies with the type that the request declares.
        public void reply(Class<?> request, @Nullable Object value) {
            answer.complete((R) value);
        }

        @Override
        public void replyEncoded(dev.muster.entities.foundation.request.EncodedReply given) {
            throw new AssertionError("no request here has a key");
        }

        @Override
        public void fail(ReplyStatus status, String text) {
            answer.completeExceptionally(new IllegalStateException(text));
        }

        @Override
        public void requestRetry(RequestDelivery request, String text) {
            fail(ReplyStatus.NOT_YET, text);
        }

        @Override
        public boolean isOneWay() {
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
                    .match(
                            WakeupScheduleActor.Register.class,
                            register -> register.callback().accept(null))
                    .matchAny(other -> {})
                    .build();
        }
    }
}
