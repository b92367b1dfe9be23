package dev.muster.sharding.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.behavior.MustWait;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.delivery.Outbox;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.request.SendKey;
import dev.muster.sharding.request.SettledKey;
import dev.muster.sharding.request.Verdict;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Lets requests through to an entity's code, and answers those that it does not take. One for each entity type; thread safe. */
final class Admission {
    private static final Logger LOG = OneLineLogger.of(Admission.class);

    /** How long what an entity tells itself waits when its node has no lease. */
    static final Duration PAUSE = Duration.ofMillis(100);
    /** How long it waits when what it leads to cannot be stored yet. A rollout takes minutes. */
    static final Duration LONG_PAUSE = Duration.ofSeconds(5);

    /** The delay before a timer or a pipe that has to wait for stored messages is tried again. */
    private static final Duration BLOCKED_PAUSE = Duration.ofMillis(500);

    private static final long DROP_LOG_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    /** What is said of a node without a lease, before what became of the request. */
    private static final String NOT_SERVED = "is not served here: too few members hear this node; ";

    private final Hosting hosting;
    private final ShardingTallies tallies;
    private final Backoffs backoffs;
    private final AtomicLong nextDropLogNanos = new AtomicLong(System.nanoTime());

    Admission(Hosting hosting, ShardingTallies tallies, Backoffs backoffs) {
        this.hosting = hosting;
        this.tallies = tallies;
        this.backoffs = backoffs;
    }

    /** The request as the code of an entity in memory gets it; null when it needs no handler or cannot have one now, and has been answered. */
    @Nullable
    Object admit(Delivery delivery, EntityInstance instance) {
        if (!instance.mayAct()) {
            fenced(delivery.replyTo(), delivery.label(), "nothing was done");
            return null;
        }
        if (delivery.key() instanceof SettledKey key) {
            LedgerKeeper keeper = instance.keeper();
            if (keeper == null || keeper.isSettled(key)) {
                delivery.replyTo().fail(Verdict.FORGOTTEN, Verdict.HANDLED);
            } else {
                delivery.replyTo().fail(Verdict.REJECTED, "not yet");
            }
            return null;
        }
        String refusal = instance.behavior().refusal();
        if (refusal != null) {
            tallies.overloads.increment();
            delivery.replyTo().fail(Verdict.OVERLOADED, refusal);
            return null;
        }
        Object request =
                delivery.request() instanceof Encoded encoded ? decoded(delivery, encoded) : delivery.request();
        if (request == null || delivery.key() == null) {
            return request;
        }
        if (!hosting.abilities().includeAnswers()) {
            notYet(delivery, new NotYet("a member is of a release without once(...)"));
            return null;
        }
        return instance.keeping().settles(delivery, request, System.currentTimeMillis()) ? null : request;
    }

    private @Nullable Object decoded(Delivery delivery, Encoded encoded) {
        try {
            return hosting.protocol().request(encoded);
        } catch (NotYet unknown) {
            notYet(delivery, unknown);
        } catch (UnserializableMessage malformed) {
            if (hosting.rollout().isUnderWay()) { // the other release's constructor has taken it
                notYet(delivery, new NotYet(text(malformed), malformed));
            } else {
                tallies.unserializableMessages.increment();
                delivery.replyTo().fail(Verdict.UNSERIALIZABLE, text(malformed));
            }
        } catch (Throwable thrown) { // A request's constructor and an upcast are user code.
            tallies.unserializableMessages.increment();
            delivery.replyTo()
                    .fail(Verdict.UNSERIALIZABLE, delivery.label() + " failed to decode the request: " + text(thrown));
        }
        return null;
    }

    /** Arranges another attempt for an input whose write has to wait for a release. Nothing was done. */
    static void postpone(@Nullable Object input, NotYet reason, EntityInstance instance, Activation entity) {
        if (input instanceof Delivery delivery) {
            notYet(delivery, reason);
        } else if (input instanceof Reminder reminder) {
            instance.relaying().reminders().postpone(reminder, LONG_PAUSE);
        } else {
            repeat(input, LONG_PAUSE, instance, entity);
        }
    }

    /** Arranges another attempt for an input whose write has to wait for stored messages. Nothing was done. */
    static void postpone(@Nullable Object input, MustWait wait, EntityInstance instance, Activation entity) {
        MessageRelay relay = instance.relaying();
        if (input instanceof Delivery delivery && delivery.isFromCaller()) {
            entity.holdBack(delivery, wait);
        } else if (input instanceof Delivery message) {
            // Its sender retries, and sends nothing else to this entity until then.
            String text = message.label() + " cannot do this yet: " + wait.getMessage();
            Outbox outbox = relay.keeper().outbox();
            if (wait.isErasure() && outbox != null && outbox.unanswered() > 0 && !isFromSelf(message, outbox)) {
                message.replyTo().fail(Verdict.OVERLOADED, text + outbox.erasureProbes());
            } else {
                message.replyTo().notYet(message, text);
            }
        } else if (input instanceof Reminder reminder) {
            relay.reminders().block(reminder, wait);
        } else {
            repeat(input, BLOCKED_PAUSE, instance, entity);
        }
        relay.workToward(wait);
    }

    private static boolean isFromSelf(Delivery message, Outbox outbox) {
        return message.key() instanceof SendKey key && key.origin().life() == outbox.life();
    }

    private static void repeat(@Nullable Object input, Duration pause, EntityInstance instance, Activation entity) {
        if (input instanceof RunningTimers.Fired fired && fired.period() == null) {
            instance.arm(fired, pause);
        } else if (input instanceof Piped) {
            instance.behavior().awaitPipe();
            entity.later(pause, input);
        } else if (input instanceof MessageRelay.Reaction) {
            entity.later(pause, input);
        }
    }

    private static void notYet(Delivery delivery, NotYet reason) {
        String text = delivery.label() + " cannot do this yet: " + reason.getMessage();
        delivery.replyTo().notYet(delivery, text + "; probably a new release is being rolled out");
    }

    /** Fails a request that leaves the {@link Backlog} unhandled. */
    void expired(Delivery delivery, String text) {
        if (!delivery.replyTo().isTold()) {
            delivery.replyTo().fail(Verdict.NOT_OWNER, text);
            return;
        }
        tallies.undelivered.increment();
        long nowNanos = System.nanoTime();
        long nextNanos = nextDropLogNanos.get();
        if (nowNanos - nextNanos >= 0
                && nextDropLogNanos.compareAndSet(nextNanos, nowNanos + DROP_LOG_INTERVAL_NANOS)) {
            LOG.warn("Dropped a tell; further drops within a minute are only counted: [{}]", text);
        }
    }

    /** The node of an entity in memory has no lease. */
    void fenced(ReplyTo asker, String label, String outcome) {
        tallies.fenced.increment();
        asker.fail(Verdict.NOT_OWNER, label + " " + NOT_SERVED + outcome);
    }

    /** The entity could not come into memory. */
    void notStarted(Delivery delivery, Throwable cause) {
        if (cause instanceof NotOwner) {
            tallies.fenced.increment();
            refuse(delivery, Verdict.NOT_OWNER, NOT_SERVED + "nothing was done");
            return;
        }
        tallies.undelivered.increment();
        refuse(delivery, Verdict.ENTITY_FAILED, "could not start: " + text(cause));
    }

    /** The entity left memory without having looked at the request. */
    void undelivered(Delivery delivery) {
        tallies.undelivered.increment();
        refuse(
                delivery,
                Verdict.ENTITY_FAILED,
                "stopped before it took this request; nothing was done, and it may be asked again");
    }

    /** The entity has failed again and again. */
    void down(Delivery delivery) {
        tallies.undelivered.increment();
        refuse(delivery, Verdict.ENTITY_FAILED, backoffs.reason(delivery.entityId(), System.nanoTime()));
    }

    /** So many requests wait already. */
    void overloaded(Delivery delivery, int waiting) {
        tallies.overloads.increment();
        refuse(delivery, Verdict.OVERLOADED, "has " + waiting + " requests waiting");
    }

    private static void refuse(Delivery delivery, Verdict verdict, String why) {
        String sentence = delivery.label() + " " + why;
        if (delivery.key() == null) {
            delivery.replyTo().fail(verdict, sentence);
        } else { // it comes again until it has run
            delivery.replyTo().notYet(delivery, sentence);
        }
    }

    /** A failure in a sentence for whoever asked. */
    static String text(Throwable cause) {
        if (cause instanceof UnserializableMessage) {
            return String.valueOf(cause.getMessage());
        }
        return cause.getMessage() == null
                ? cause.getClass().getSimpleName()
                : cause.getClass().getSimpleName() + ": " + cause.getMessage();
    }
}
