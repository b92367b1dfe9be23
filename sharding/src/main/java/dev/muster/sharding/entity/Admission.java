package dev.muster.sharding.entity;

import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.delivery.Outbox;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.SendKey;
import dev.muster.sharding.request.SettledKey;
import dev.muster.sharding.request.Verdict;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a request reaches an entity's handler. Checks the node lease, decodes the request, and answers
 * duplicates from the ledger. There is one for each entity type; thread safe.
 */
final class Admission {
    private final Hosting hosting;
    private final ShardingTallies tallies;
    private final Refusals refusals;

    Admission(Hosting hosting, ShardingTallies tallies, Refusals refusals) {
        this.hosting = hosting;
        this.tallies = tallies;
        this.refusals = refusals;
    }

    /** The request as the code of an entity in memory gets it; null when it needs no handler or cannot have one now, and has been answered. */
    @Nullable
    Object admit(Delivery delivery, EntityInstance instance) {
        if (!instance.mayAct()) {
            refusals.fenced(delivery.replyTo(), delivery.label(), "nothing was done");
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
            Refusals.notYet(delivery, new NotYet("a member is of a release without once(...)"));
            return null;
        }
        return instance.keeping().settles(delivery, request, System.currentTimeMillis()) ? null : request;
    }

    private @Nullable Object decoded(Delivery delivery, Encoded encoded) {
        try {
            return hosting.protocol().request(encoded);
        } catch (NotYet unknown) {
            Refusals.notYet(delivery, unknown);
        } catch (UnserializableMessage malformed) {
            if (hosting.rollout().isUnderWay()) { // the other release's constructor has taken it
                Refusals.notYet(delivery, new NotYet(Refusals.text(malformed), malformed));
            } else {
                tallies.unserializableMessages.increment();
                delivery.replyTo().fail(Verdict.UNSERIALIZABLE, Refusals.text(malformed));
            }
        } catch (Throwable thrown) { // A request's constructor and an upcast are user code.
            tallies.unserializableMessages.increment();
            delivery.replyTo()
                    .fail(
                            Verdict.UNSERIALIZABLE,
                            delivery.label() + " failed to decode the request: " + Refusals.text(thrown));
        }
        return null;
    }

    /** Returns whether a new stored message may be handled now. If not, its sender has been told to retry. */
    boolean admitMessage(Delivery delivery, SendKey key, Activation activation, LedgerKeeper keeper) {
        Outbox outbox = keeper.outbox();
        // With unanswered messages of its own, the entity could be blocking the receiver that it is waiting for.
        if (activation.isWaitingToErase() && (outbox == null || outbox.unanswered() == 0)) {
            keeper.putDown();
            delivery.replyTo().notYet(delivery, delivery.label() + " is about to be erased");
            return false;
        }
        if (!activation.admitAttempt(key)) {
            keeper.putDown();
            delivery.replyTo()
                    .fail(
                            Verdict.OVERLOADED,
                            delivery.label() + " has failed on this message before, and has just restarted");
            return false;
        }
        return true;
    }
}
