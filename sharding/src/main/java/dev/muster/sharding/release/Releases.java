package dev.muster.sharding.release;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.codec.Protocols;
import dev.muster.sharding.codec.Rollout;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.forms.Forms;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.slf4j.Logger;

/**
 * Keeps the entity types of this node in line with the store's contract: reads it before the node serves, and settles it anew once all members are of
 * this release. Thread safe.
 */
public final class Releases {
    private static final Logger LOG = OneLineLogger.of(Releases.class);
    private static final long RETRY_MILLIS = 100;
    private static final int MOST_TRIES = 300;

    private final Supplier<Collection<TypeProtocol>> types;
    private final Function<String, Rollout> rollouts;
    private final ContractStore store;
    private final Executor later;
    /** As it was read or written last. */
    private volatile Contract known = Contract.NONE;

    /** This node's release cannot serve what is stored. */
    public static final class UnreadableStore extends IllegalStateException {
        private static final long serialVersionUID = 1L;

        UnreadableStore(List<String> losses) {
            super("this release would lose what is stored: " + String.join(". ", losses)
                    + ". If a later release has written it, start that one, or one after it");
        }
    }

    /** For the entity types that this actor system hosts by now. */
    public Releases(ActorSystem system) {
        this(
                Protocols.of(system)::all,
                Protocols.of(system)::rollout,
                new DurableContractStore(system),
                CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS));
    }

    /** Tries again by {@code later}. */
    Releases(
            Supplier<Collection<TypeProtocol>> types,
            Function<String, Rollout> rollouts,
            ContractStore store,
            Executor later) {
        this.types = types;
        this.rollouts = rollouts;
        this.store = store;
        this.later = later;
    }

    /**
     * Compares what is stored with what this node's entities can read, and has them write what the contract can read.
     *
     * @return fails with {@link UnreadableStore} if something would be lost; tries for half a minute if the store fails
     */
    public CompletionStage<Void> agree() {
        return replace(found -> found.joinedBy(types()), () -> true, MOST_TRIES).thenAccept(this::apply);
    }

    /** Another release has come: what is stored may have been written by it. */
    void mixed() {
        for (TypeProtocol type : types()) {
            Rollout rollout = rollouts.apply(type.name());
            rollout.set(rollout.reader(), true);
        }
    }

    /** From now on, follows the members of the cluster; once, when the node is up. */
    public void follow(ExtendedActorSystem system, String protocolHash, boolean isHeld) {
        for (TypeProtocol type : types()) {
            Forms reader = rollouts.apply(type.name()).reader();
            if (reader != null) {
                RolloutCheck.waiting(reader, type).forEach(LOG::warn);
            }
        }
        known.missingSteps(types()).forEach(LOG::warn);
        system.systemActorOf(ReleaseActor.props(this, protocolHash, isHeld), "muster-release");
    }

    /** Whether another release counts for some type. */
    boolean isUnsettled() {
        return types().stream().anyMatch(type -> rollouts.apply(type.name()).isUnderWay());
    }

    /** Whether some type writes for another release than this one. */
    boolean isNew() {
        return types().stream().anyMatch(type -> rollouts.apply(type.name()).reader() != null);
    }

    /**
     * Makes this release that of the contract.
     *
     * @param isAlone whether all members are of this release; asked again when the contract has been written, as one of another release that was
     *     not seen before then reads the contract once more before it serves
     * @return whether this node writes for its own release alone from now on
     */
    CompletionStage<Boolean> settle(BooleanSupplier isAlone) {
        return replace(found -> found.settledBy(types()), isAlone, MOST_TRIES).thenApply(contract -> {
            if (!isAlone.getAsBoolean()) {
                return false;
            }
            apply(contract);
            return true;
        });
    }

    /** Another node may read or replace the contract at the same time, and a store may be slow to start. */
    private CompletionStage<Contract> replace(UnaryOperator<Contract> step, BooleanSupplier isWanted, int triesLeft) {
        return replaced(step, isWanted).exceptionallyCompose(failure -> {
            if (triesLeft == 0 || failure.getCause() instanceof UnreadableStore) {
                return CompletableFuture.failedFuture(failure);
            }
            return CompletableFuture.supplyAsync(() -> triesLeft - 1, later)
                    .thenCompose(left -> replace(step, isWanted, left));
        });
    }

    private CompletionStage<Contract> replaced(UnaryOperator<Contract> step, BooleanSupplier isWanted) {
        if (types().stream().noneMatch(type -> type.forms().isStored())) {
            return CompletableFuture.completedFuture(Contract.NONE);
        }
        return store.read().thenCompose(found -> {
            List<String> losses = found.contract().losses(types());
            if (!losses.isEmpty()) {
                throw new UnreadableStore(losses);
            }
            Contract next = step.apply(found.contract());
            return next.equals(found.contract()) || !isWanted.getAsBoolean()
                    ? CompletableFuture.completedFuture(found.contract())
                    : store.replace(found, next).thenApply(done -> next);
        });
    }

    private void apply(Contract contract) {
        known = contract;
        for (TypeProtocol type : types()) {
            Forms reader = contract.readerOf(type.name())
                    .filter(forms -> !forms.lines().equals(type.forms().lines()))
                    .orElse(null);
            Contract.Terms terms = contract.types().get(type.name());
            rollouts.apply(type.name()).set(reader, terms != null && terms.isContested());
        }
    }

    private Collection<TypeProtocol> types() {
        return types.get();
    }
}
